/** The body of a webhook: JSON whose strings have placeholders. Values are put in after parsing, so they stay text. */
import { LtsError } from '../errors/lts-error.ts';
import { referencesIn } from '../secrets/references.ts';
import { ExactNumber, parseExactly, stringifyExactly } from '../text/exact-json.ts';

export const templateNames = ['title', 'text', 'status', 'action', 'severity', 'key', 'url', 'cluster'] as const;
export type TemplateValues = Record<(typeof templateNames)[number], string>;

/** Fills a template in one pass. Throws INVALID_ARGUMENT, without showing it. */
export function fillTemplate(
  template: string,
  values: Partial<TemplateValues>,
  secretOf: (name: string) => string,
): string {
  const valueOf = (placeholder: string, inner: string): string => {
    const [secret] = referencesIn(placeholder);
    if (secret !== undefined) return secretOf(secret);
    const name = templateNames.find((each) => each === inner.trim());
    if (name !== undefined) return values[name] ?? '';
    throw new LtsError(
      'INVALID_ARGUMENT',
      `body_template has ${placeholder}; use ${templateNames.join(', ')} or secret.NAME`,
    );
  };
  const fill = (value: unknown): unknown => {
    if (typeof value === 'string') return value.replaceAll(/\{\{([^{}]{0,100})\}\}/g, valueOf);
    if (typeof value !== 'object' || value === null || value instanceof ExactNumber) return value;
    if (Array.isArray(value)) return value.map(fill);
    return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, fill(member)]));
  };
  try {
    return stringifyExactly(fill(parseExactly(template)));
  } catch (error) {
    if (error instanceof LtsError) throw error;
    throw new LtsError(
      'INVALID_ARGUMENT',
      'body_template is not JSON; put placeholders in quotes, as in {"text": "{{title}}"}',
    );
  }
}
