import { Document, visit } from 'yaml';

/** Formats definitions as YAML without the final newline, which the output adds. */
export function yamlOf(definitions: object): string {
  const document = new Document(definitions);
  // Without quotes, a name << would be read as a merge.
  visit(document, {
    Scalar: (_key, scalar) => {
      if (scalar.value === '<<') scalar.type = 'QUOTE_DOUBLE';
    },
  });
  return document.toString({ lineWidth: 0 }).slice(0, -1);
}
