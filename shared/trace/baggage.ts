/** The header `baggage` of the W3C. The properties of an entry, after a semicolon, are not kept. */
import { escape, unescape } from 'node:querystring';

/** Returns the header for the entries of OpenTelemetry's baggage. */
export function baggageText(entries: readonly [string, { value: string }][]): string {
  return entries.map(([name, { value }]) => `${escape(name.toWellFormed())}=${escape(value.toWellFormed())}`).join();
}

/** Returns the entries of a header, in the form of OpenTelemetry. */
export function baggageEntries(text: string): Record<string, { value: string }> {
  const members = text.split(',').map((member) => /^([^=;]+)=([^;]*)/.exec(member));
  return Object.fromEntries(
    members
      .filter((member) => member !== null)
      .map(([, name = '', value = '']) => [unescape(name.trim()), { value: unescape(value.trim()) }]),
  );
}
