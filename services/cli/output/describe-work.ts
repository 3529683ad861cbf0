import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';

/** Describes a built-in job in one line. Empty for other jobs. */
export function describeWork({ script, web_call: webCall, grpc_call: grpcCall, workflow }: Job__Output): string {
  if (script) {
    const words = [script.program, ...(script.text === '' ? [] : ['(script)']), ...script.arguments];
    return words.map((word) => (/^[\w./:@=+,()-]+$/.test(word) ? word : JSON.stringify(word))).join(' ');
  }
  if (workflow) return `${workflow.steps.length} steps: ${workflow.steps.map(({ name }) => name).join(', ')}`;
  if (webCall) return `${webCall.method} ${webCall.url}`.trim();
  return grpcCall ? `${grpcCall.address} ${grpcCall.method}` : '';
}
