import { expect, it } from 'vitest';
import type { UnaryName } from '../../../../shared/grpc/methods.ts';
import { callInNamespace } from '../../../../shared/namespace/calls.ts';
import { resendFailStore } from './fail-store.ts';
import { resendFeedback } from './feedback.ts';

const entries = ['test', 'prod'].map((id) => ({
  entry_id: id,
  node_group: `${id}:shop`,
  result: { feedback_id: id, submit_node_group: `${id}:shop` },
}));

it.each<[string, string[], string[][], typeof resendFeedback]>([
  ['test', [], [['test']], resendFailStore],
  ['other', [], [], resendFailStore],
  ['test', ['prod'], [], resendFailStore],
  ['test', ['prod', 'test'], [['test']], resendFeedback],
  ['test', ['prod'], [], resendFeedback],
])('in the namespace %s, a resend of %j sends %j', async (namespace, args, expected, command) => {
  const sent: unknown[] = [];
  const call = (name: UnaryName, request: object): Promise<unknown> =>
    callInNamespace(namespace, name, request, async (full) => {
      if (name.includes('/Resend')) sent.push(Object.values(full)[0]);
      return { entries, total: entries.length, resent: 1 } as never;
    });
  const output = { data: () => undefined, message: () => undefined };
  await command({ args, options: {}, target: { namespace, call }, output } as never);
  expect(sent).toEqual(expected);
});
