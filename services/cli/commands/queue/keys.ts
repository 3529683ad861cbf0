import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { Key__Output } from '../../../../shared/grpc/generated/lts/v1/Key.ts';
import type { KeyLimits } from '../../../../shared/grpc/generated/lts/v1/KeyLimits.ts';
import { requiredKeyCheck } from '../../../../shared/job/job-names.ts';
import { maxCountedKeyRuns } from '../../../../shared/job/limit-fields.ts';
import type { ClientHandler } from '../../command.ts';
import type { Output } from '../../output/output.ts';
import type { Target } from '../../target.ts';
import { formatLimits, limitFields } from './limit-text.ts';
import type { keyLimitOptions, keyListOptions } from './options.ts';

/** lts key list: shows keys of a group with their jobs and limits. */
export const listKeys: ClientHandler<ValuesOf<typeof keyListOptions>> = async ({ args, options, target, output }) => {
  const [group = ''] = args;
  const { keys, more } = options.ownLimits
    ? { keys: await keysWithLimits(target, group, options.key), more: false }
    : await target.call('AdminService/ListKeys', { node_group: group, limit_key: options.key ?? '' });
  printKeys(output, keys);
  if (more) output.message('the group has more keys; show one with --key');
  return 'ok';
};

/** lts key limit: sets or removes own limits of a key. Without options it shows the key. */
export const limitKey: ClientHandler<ValuesOf<typeof keyLimitOptions>> = (call) => {
  const { maxRunning, startsPerSecond, inOrder, clear } = call.options;
  return changeKey(
    call,
    limitFields({ max_running: maxRunning, starts_per_second: startsPerSecond, in_order: inOrder }),
    clear,
  );
};

/** lts key pause and lts key resume. Both keep the limits of the key. */
export function pauseKey(paused: boolean): ClientHandler<object> {
  return (call) => changeKey(call, { paused }, false);
}

async function changeKey(
  { args: [group = '', key = ''], target, output }: Parameters<ClientHandler<object>>[0],
  limits: KeyLimits,
  clear: boolean,
): Promise<'ok'> {
  requiredKeyCheck(key, 'the key');
  const name = { node_group: group, limit_key: key };
  if (clear || Object.keys(limits).length > 0) {
    const { warning } = await target.call('AdminService/SetKeyLimits', { ...name, limits, clear });
    if (warning) output.message(`warning: ${warning}`);
  }
  printKeys(output, (await target.call('AdminService/ListKeys', name)).keys);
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
  output.data(keys, () => ({
    head: ['key', 'running', 'ready', 'held', 'limits', 'own limits'],
    rows: keys.map((key) => [
      key.limit_key,
      key.running,
      key.ready,
      key.held < maxCountedKeyRuns ? key.held : `${key.held}+`,
      formatLimits(key.limits),
      formatLimits(key.own_limits),
    ]),
  }));
}
