import type { TemplateValues } from '../../../../../../shared/catalog/body-template.ts';
import type { Notice } from '../notice.ts';

/** A channel with its secrets filled in. */
export interface Receiver {
  url: URL;
  /** Key of the signature. Empty if requests are not signed. */
  signWith: string;
  /** Empty means English. */
  language: string;
  /** Further headers of a webhook, with names in lower case. */
  headers?: Readonly<Record<string, string>>;
  /** Returns the body by the webhook's template. Undefined without one. */
  fill?: ((values: TemplateValues) => string) | undefined;
}

/** The parts of a request that depend on the format. */
export interface FormattedRequest {
  /** JSON. Without it, the request is a GET. */
  body?: string;
  headers?: Readonly<Record<string, string>>;
  /** Parameters that are added to the address. */
  query?: Readonly<Record<string, string>>;
}

/** A receiver's refusal of a notice. */
export interface Refusal {
  remedy: string;
  /** Set if the receiver limits the rate. */
  retryAfterMs?: number;
}

/** A format that is sent by HTTP. Both functions are pure. */
export interface HttpFormat {
  request(receiver: Receiver, notice: Notice, now: number): FormattedRequest;
  /** Judges the body of a response. Returns undefined if it does not refuse the notice. */
  refusalIn(body: string): Refusal | undefined;
}

/** Returns the fields of a JSON object, and none for any other text. */
export function fieldsOf(body: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(body) as object) };
  } catch {
    return {};
  }
}

/** The refusal of a receiver whose answer is not in the form of its service. */
export const unexpectedAnswer = (service: string): Refusal => ({
  remedy: `check that url is the address of a ${service} webhook, and that the format fits it`,
});

/** Judges the error code of a chat service. 0 is success. */
export function refusalOfCode(
  code: unknown,
  service: string,
  known: Readonly<Record<number, Refusal>>,
): Refusal | undefined {
  if (typeof code !== 'number') return unexpectedAnswer(service);
  return code === 0 ? undefined : (known[code] ?? { remedy: `look up the code ${code} in the manual of ${service}` });
}

/** The refusal of a receiver that limits the rate. */
export const rateLimited = (retryAfterMs: number): Refusal => ({
  remedy: 'the webhook gets too many messages; if this continues, give LTS a webhook of its own',
  retryAfterMs,
});
