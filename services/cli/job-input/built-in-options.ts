import { bool, duration, int, list, path, text, verbatim } from '../../../shared/config/kinds.ts';
import { secretNameForm, secretNameRule } from '../../../shared/secrets/references.ts';

const headerList = list(verbatim({ pattern: /^[^:\s]+:/, form: 'name: value', word: 'name: value', max: 8_400 }), {
  commas: false,
});

const nameValueList = list(verbatim({ pattern: /^[^=]+=/, form: 'name=value', word: 'name=value', max: 8_400 }), {
  commas: false,
});

/** Options of built-in jobs, which need no runner of the user. */
export const builtInOptions = {
  program: {
    schema: text({ word: 'program' }),
    description:
      'Program that the worker runs in place of a runner: a name such as bash, or an absolute path on the worker. Default with --script: by its shebang line or its extension.',
  },
  script: {
    schema: path('file'),
    description: 'File with a script, whose text is sent with the job. Use - for standard input.',
  },
  arg: {
    schema: list(verbatim({ max: 8_192 }), { commas: false }),
    description: 'Argument of the program. Can be repeated. No shell reads it.',
  },
  env: {
    schema: nameValueList,
    description: 'Environment variable of the program. Can be repeated. Lists of jobs hide the value.',
  },
  folder: {
    schema: text({ word: 'folder' }),
    description:
      'Working folder of the program on the worker, or in its --archive. Default: the home folder of its user.',
  },
  archive: {
    schema: text({ word: 'url', max: 8_192 }),
    description: 'Address of a tar or tar.gz file that the worker unpacks as the working folder. Needs --archive-hash.',
  },
  archiveHash: { schema: text({ word: 'sha256' }), description: 'SHA-256 of --archive, as sha256sum prints it.' },
  archiveHeader: {
    schema: headerList,
    description: 'Header of the request for --archive. Can be repeated. Lists of jobs hide the value.',
  },
  runAs: {
    schema: text({ word: 'user' }),
    description: 'User on the worker that runs the program. Default: the user of the worker.',
  },
  outputEncoding: {
    schema: text({ word: 'encoding' }),
    description: 'Encoding of what the program prints, such as gbk. Default: utf-8.',
  },
  url: {
    schema: text({ word: 'url', max: 8_192 }),
    description: 'Address that the worker calls in place of a runner. The payload is the body.',
  },
  method: {
    schema: text({ word: 'method' }),
    description:
      'Method of --url, such as PUT (default: POST with a payload, otherwise GET), or of --grpc, such as billing.v1.Invoices/Send.',
  },
  header: {
    schema: headerList,
    description: 'Header of --url, or metadata of --grpc. Can be repeated. Lists of jobs hide the value.',
  },
  expectStatus: {
    schema: text({ word: 'codes' }),
    description: 'Status codes of --url that are a success, such as 200-299,404. Default: 200-299.',
  },
  expectText: { schema: verbatim({ max: 1_024 }), description: 'Text that the response to --url must contain.' },
  maxRedirects: {
    schema: int({ min: 0, max: 10 }),
    description: 'Maximum number of redirects of --url to follow. Default: 0.',
  },
  grpc: {
    schema: text({ word: 'host:port' }),
    description: 'gRPC server that the worker calls in place of a runner. Needs --method. The payload is the request.',
  },
  plainText: { schema: bool(), description: 'Calls --grpc without TLS.' },
  secret: {
    schema: list(text({ word: 'name', pattern: secretNameForm, form: secretNameRule })),
    description:
      'Secret of the worker (its --secrets), to which --env, --header or --url refer as {{secret.NAME}}. Can be repeated.',
  },
  connectTimeout: {
    schema: duration({ min: 1 }),
    description: 'Maximum time to connect to --url or --grpc. Default: 10s.',
  },
  responseTimeout: {
    schema: duration({ min: 1 }),
    description: 'Maximum time from the request to the end of the response. Default: 60s.',
  },
} as const;
