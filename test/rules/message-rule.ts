import type { Module } from './modules.ts';
import type { Rule } from './rules.ts';

/** The code that may test a `message`, by what it does with it. */
const exceptions: Record<string, string[]> = {
  'derives the causes of older releases': ['shared/job/ends/older-ends.ts'],
  'decodes the JSON result of an approval': ['shared/workflow/decision.ts'],
  'shortens, groups or hides text that is shown to people': [
    'shared/job/failure-output.ts',
    'shared/problems/common-text.ts',
    'services/job-tracker/core/reads/instance-views.ts',
    'services/cli/runs/wait-reporter.ts',
    'services/console/web/components/timeline.tsx',
    'services/console/web/workflow/run-steps.tsx',
  ],
  'has the message of an error or a call, not that of a run': [
    'services/cli/job-input/yaml/locate-error.ts',
    'services/console/web/catalog/entry-draft.ts',
    'services/console/web/forms/problems.ts',
    'services/job-tracker/operations/alerts/channels/send-mail.ts',
    'services/xxl-bridge/remote-run.ts',
    'shared/access/call-records.ts',
    'shared/grpc/listen.ts',
    'shared/registry/registries/zookeeper/tls-relay.ts',
  ],
};
const excepted = new Set(Object.values(exceptions).flat());

/** A message, also as the result of a step. That of a thrown error is no stored state. */
const text = String.raw`(?<![eE]rror\??\.)\b(?:message|lateMessage|late_message|result)\b`;
const messageTests = [
  new RegExp(String.raw`${text}\??\.(?:startsWith|endsWith|includes|match|matchAll|search|indexOf)\(`),
  new RegExp(String.raw`\.(?:test|exec)\([\w.?]*${text}\)`),
  /(?<![eE]rror\.|typeof [\w.?]*)\bmessage [!=]== (?!''|undefined|null)/,
];

function testsOfMessages({ path, source }: Module): string[] {
  if (path.startsWith('test/') || path.endsWith('.test.ts') || excepted.has(path)) return [];
  return source
    .split('\n')
    .flatMap((line, at) => (messageTests.some((each) => each.test(line)) ? `${path}:${at + 1} tests a message` : []));
}

export const messageRule: Rule = { name: 'code reads the cause of an end, not its message', broken: testsOfMessages };
