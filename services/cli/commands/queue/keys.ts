import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { Key__Output } from '../../../../shared/grpc/generated/lts/v1/Key.ts';
import type { SetKeyLimitsRequest } from '../../../../shared/grpc/generated/lts/v1/SetKeyLimitsRequest.ts';
import { requiredKeyCheck } from '../../../../shared/job/job-names.ts';
import type { ClientHandler } from '../../command.ts';
import { formatTime, type Output } from '../../output/output.ts';
import type { Target } from '../../target.ts';
import { formatLimits, limitFields } from './limit-text.ts';
import type { keyLimitOptions, keyListOptions, keyPauseOptions } from './options.ts';

/** lts key list: shows keys of a group with their jobs and limits. */
export const listKeys: ClientHandler<ValuesOf<typeof keyListOptions>> = async ({ args, options, target, output }) => {
  const [group = ''] = args;
  const { keys, more } = options.ownLimits
    ? { keys: await keysWithLimits(target, group, options.key), more: false }
    : await target.call('AdminService/ListKeys', { node_group: group, limit_key: options.key ?? '' });
  printKeys(output, keys);
  if (more) output.message('the group has more keys, with no more waiting jobs than these; show one with --key');
  return 'ok';
};

/** lts key limit: sets or removes own limits of a key. Without options it shows the key. */
export const limitKey: ClientHandler<ValuesOf<typeof keyLimitOptions>> = (call) => {
  const { maxRunning, startsPerSecond, inOrder, clear } = call.options;
  const limits = limitFields({ max_running: maxRunning, starts_per_second: startsPerSecond, in_order: inOrder });
  return changeKey(call, clear || Object.keys(limits).length > 0 ? { limits, clear } : undefined);
};

/** lts key pause. The limits of the key stay. */
export const pauseKey: ClientHandler<ValuesOf<typeof keyPauseOptions>> = (call) =>
  changeKey(call, call.options.for === undefined ? { limits: { paused: true } } : { pause_for: call.options.for });

/** lts key resume. */
export const resumeKey: ClientHandler<object> = (call) => changeKey(call, { limits: { paused: false } });

async function changeKey(
  { args: [group = '', key = ''], target, output }: Parameters<ClientHandler<object>>[0],
  change: SetKeyLimitsRequest | undefined,
): Promise<'ok'> {
  requiredKeyCheck(key, 'the key');
  const name = { node_group: group, limit_key: key };
  if (change !== undefined) {
    const { warning } = await target.call('AdminService/SetKeyLimits', { ...name, ...change });
    if (warning) output.message(`warning: ${warning}`);
  }
  const { keys } = await target.call('AdminService/ListKeys', name);
  printKeys(output, keys);
  if (change?.pause_for && keys[0]?.limits?.paused)
    output.message(`key ${key} was paused without an end, and stays so until "lts key resume"`);
  return 'ok';
}

/** Reads all keys of a group that have their own limits or are paused. */
export async function keysWithLimits(target: Target, group: string, only = ''): Promise<Key__Output[]> {
  const all: Key__Output[] = [];
  let token = '';
  do {
    const request = { node_group: group, limit_key: only, own_limits_only: true, page_token: token };
    const page = await target.call('AdminService/ListKeys', request);
    all.push(...page.keys);
    token = page.next_page_token;
  } while (token !== '');
  return all;
}

function printKeys(output: Output, keys: readonly Key__Output[]): void {
  // Programs rely on the columns of CSV.
  const isTimed = !output.isCsv && keys.some((key) => key.paused_until);
  output.data(keys, () => ({
    head: ['key', 'running', 'ready', 'held', 'limits', 'own limits', ...(isTimed ? ['paused until'] : [])],
    rows: keys.map((key) => [
      key.limit_key,
      key.running,
      key.ready,
      key.held,
      formatLimits(key.limits),
      formatLimits(key.own_limits),
      ...(isTimed ? [formatTime(key.paused_until ?? 0)] : []),
    ]),
  }));
}
