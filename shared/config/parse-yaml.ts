import type yaml from 'yaml';
import { loadYaml } from '../on-demand.cjs';

/** The error for a text that is not valid YAML or exceeds a limit. */
export class YamlRefusal extends Error {
  /** Line number, from 1. */
  readonly line: number;

  constructor(line: number, cause: string) {
    super(cause);
    this.line = line;
  }
}

/** Limits of a YAML text. Without them, some texts of a few megabytes cost the parser minutes and gigabytes. */
export interface YamlLimits {
  /** Maximum number of names, values and punctuation marks. */
  maxTokens: number;
  /** Maximum nesting depth of lists and objects. */
  maxDepth: number;
}

type YamlOptions = yaml.ParseOptions & yaml.DocumentOptions & yaml.SchemaOptions;

/** The documents of a text, with a function that gives the line of an offset. Throws YamlRefusal at the first mistake. */
export function parseYaml(
  given: string,
  { maxTokens, maxDepth }: YamlLimits,
  options: YamlOptions,
): { documents: yaml.Document[]; lineAt: (offset: number) => number } {
  // Loaded on demand, because it takes a tenth of a command's start.
  const { Composer, Lexer, LineCounter, Parser } = loadYaml();
  // A CR alone ends a line, too, which the parser does not know: a comment would swallow the rest.
  const text = given.replaceAll(/\r(?!\n)/g, '\n');
  const lines = new LineCounter();
  lines.addNewLine(0);
  const lineAt = (offset: number): number => lines.linePos(offset).line;
  const parser = new Parser(lines.addNewLine);
  function* tokens(): Generator<yaml.CST.Token> {
    let count = 0;
    for (const lexeme of new Lexer().lex(text)) {
      // Blanks, line ends and the marks of the lexer sort before "!".
      if (lexeme >= '!' && ++count > maxTokens)
        throw new YamlRefusal(
          lineAt(parser.offset),
          `the file has more than ${maxTokens.toLocaleString('en-US')} names, values and punctuation marks`,
        );
      for (const token of parser.next(lexeme)) {
        yield token;
        if (token.type === 'error') return;
      }
      // The stack also has the document and a scalar.
      if (parser.stack.length > maxDepth + 2)
        throw new YamlRefusal(
          lineAt(parser.offset),
          `the file has more than ${maxDepth} lists and objects in each other`,
        );
    }
    yield* parser.end();
  }
  const documents: yaml.Document[] = [];
  for (const document of new Composer(options).compose(tokens(), true, text.length)) {
    const [error] = document.errors;
    if (error !== undefined) throw new YamlRefusal(lineAt(error.pos[0]), causeOf(error, text));
    documents.push(document);
  }
  return { documents, lineAt };
}

/** The message of the parser, or plain words for the usual mistakes. */
function causeOf({ message, pos: [offset] }: yaml.YAMLError, text: string): string {
  const start = text.lastIndexOf('\n', offset - 1) + 1;
  const [line = ''] = text.slice(start, start + 1_000).split('\n');
  if (line.includes('\u00a0')) return 'the line has a no-break space (U+00A0); type a space in its place';
  const [, value = '', mark] = /: +((@|\*(?![\w-]))[^#}]*)/.exec(line) ?? [];
  if (mark === undefined) return message.split('\n')[0] ?? '';
  return `a text that begins with ${mark} needs quotes: "${value
    .replace(/, +\w+:.*/, '')
    .trim()
    .slice(0, 80)}"`;
}
