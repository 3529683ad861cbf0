import { extname } from 'node:path';
import { flagOf, type ValuesOf } from '../../../shared/config/settings.ts';
import { LtsError, messageOf } from '../../../shared/errors/lts-error.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Script } from '../../../shared/grpc/generated/lts/v1/Script.ts';
import { builtInFields, builtInTypes } from '../../../shared/job/built-in-jobs.ts';
import { checkHeaders, repeatedHeader, repeatedHeaderRule } from '../../../shared/job/check-headers.ts';
import { readText } from '../../../shared/text/read-text.ts';
import { readShebang } from '../../../shared/text/shebang.ts';
import type { builtInOptions } from './built-in-options.ts';
import { definedFields } from './defined-fields.ts';
import { readInput } from '../options/read-input.ts';
import { UsageError } from '../usage-error.ts';

type BuiltInOptions = ValuesOf<typeof builtInOptions>;
type Option = keyof BuiltInOptions;

/** Options of each kind of built-in job. */
export const scriptOptions: readonly Option[] = [
  'program',
  'script',
  'arg',
  'env',
  'folder',
  'runAs',
  'outputEncoding',
  'archive',
  'archiveHash',
  'archiveHeader',
];
const callOptions: readonly Option[] = ['method', 'header', 'connectTimeout', 'responseTimeout'];
const webCallOptions: readonly Option[] = ['url', 'expectStatus', 'expectText', 'maxRedirects', ...callOptions];
const grpcCallOptions: readonly Option[] = ['grpc', 'plainText', ...callOptions];

/** Interpreter for each file extension. */
const interpreters: Readonly<Record<string, string>> = {
  '.sh': 'sh',
  '.bash': 'bash',
  '.py': 'python3',
  '.js': 'node',
  '.mjs': 'node',
  '.cjs': 'node',
  '.php': 'php',
  '.ps1': 'pwsh',
  '.rb': 'ruby',
  '.pl': 'perl',
};

/** Builds the fields of a built-in job, or none if the options describe no such job. Throws UsageError. */
export function builtInFromOptions(options: BuiltInOptions): Job {
  if (options.program !== undefined || options.script !== undefined)
    return jobWith('script', scriptOf(options), options, scriptOptions);
  const { connectTimeout: connect_timeout, responseTimeout: response_timeout } = options;
  const headers = options.header === undefined ? undefined : headersOf(options.header, options.url === undefined);
  if (options.url !== undefined) {
    const { url, method, expectStatus: expected_status, expectText: expected_text } = options;
    const expected = { expected_status, expected_text, max_redirects: options.maxRedirects };
    const call = { url, method, headers, ...expected, connect_timeout, response_timeout };
    return jobWith('web_call', call, options, webCallOptions);
  }
  if (options.grpc !== undefined) {
    const { grpc: address, method, plainText: plain_text } = options;
    if (method === undefined) throw new UsageError('--grpc needs --method, such as billing.v1.Invoices/Send');
    const call = { address, method, metadata: headers, plain_text, connect_timeout, response_timeout };
    return jobWith('grpc_call', call, options, grpcCallOptions);
  }
  return jobWith(undefined, {}, options, []);
}

/** Builds a job with one built-in field and validates it, so that mistakes are found before anything is sent. */
function jobWith(
  field: keyof typeof builtInFields | undefined,
  value: object,
  options: BuiltInOptions,
  allowedOptions: readonly Option[],
): Job {
  const others = [...scriptOptions, ...webCallOptions, ...grpcCallOptions].filter(
    (name) => !allowedOptions.includes(name) && options[name] !== undefined,
  );
  if (others[0] !== undefined)
    throw new UsageError(
      field === undefined
        ? `${flagOf(others[0])} needs --program, --script, --url or --grpc`
        : `${flagOf(others[0])} has no meaning for a job with ${field}`,
    );
  if (field === undefined) return {};
  try {
    const job: Job = { type: builtInTypes[field], [field]: builtInFields[field](definedFields(value), field) };
    checkHeaders(job);
    return job;
  } catch (error) {
    throw error instanceof LtsError ? new UsageError(error.message) : error;
  }
}

function scriptOf(options: BuiltInOptions): Script {
  const text = options.script === undefined ? undefined : readScript(options.script);
  return definedFields({
    program: options.program ?? programOf(options.script ?? '', text ?? ''),
    text,
    arguments: options.arg,
    environment: options.env === undefined ? undefined : variablesOf(options.env),
    folder: options.folder,
    user: options.runAs,
    archive_url: options.archive,
    archive_sha256: options.archiveHash,
    archive_headers: options.archiveHeader && headersOf(options.archiveHeader, false),
    encoding: options.outputEncoding,
  });
}

function readScript(file: string): string {
  try {
    return readText(readInput(file, 1, 'a script has at most 256 KiB'));
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError(`cannot read the script ${file}: ${messageOf(error)}`);
  }
}

/**
 * Returns the interpreter from the shebang line, such as #!/usr/bin/env python3, or from the file extension. The worker
 * adds the options.
 */
function programOf(file: string, text: string): string {
  const shebang = readShebang(text);
  if (shebang?.refusal !== undefined) throw new UsageError(`${file}: ${shebang.refusal}`);
  return shebang?.program ?? interpreters[extname(file).toLowerCase()] ?? 'sh';
}

/** Parses NAME=value entries. As in a shell, the last value of a name wins. */
export function variablesOf(entries: readonly string[]): Record<string, string> {
  return Object.fromEntries(entries.map((entry) => splitAt('=', entry)));
}

/** Parses `Name: value` entries. Names of gRPC metadata become lower case. Throws UsageError. */
export function headersOf(entries: readonly string[], isMetadata: boolean): Record<string, string> {
  const pairs = entries.map((entry) => splitAt(':', entry));
  const twice = repeatedHeader(pairs.map(([name]) => name));
  if (twice !== undefined) throw new UsageError(`the header ${twice} is given twice; ${repeatedHeaderRule}`);
  return Object.fromEntries(pairs.map(([name, value]) => [isMetadata ? name.toLowerCase() : name, value.trim()]));
}

function splitAt(mark: string, entry: string): [name: string, value: string] {
  const at = entry.indexOf(mark);
  return [entry.slice(0, at), entry.slice(at + 1)];
}
