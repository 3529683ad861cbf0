import { maxRecordBytes } from '../../../job-input/lines.ts';
import { UsageError } from '../../../usage-error.ts';
import { cutOff, type SqlToken, SqlTokenizer, unquoted } from './sql-tokens.ts';
import type { Tables, Unreadable } from './tables.ts';

/** A part of the parser. `yield` gives it the next token that is no comment. */
type Parser<T = void> = Generator<void, T, SqlToken>;

/** Words that begin a line of CREATE TABLE which is no column. */
const constraintWords = /^(primary|unique|key|index|foreign|constraint|fulltext|spatial|check)$/;
/** Maximum number of columns of a table, as in MySQL. */
const maxColumns = 4_096;
/** Number of tokens of -1.5. */
const maxLiteralTokens = 4;
const mySqlComment = /^(\/\*M?!|#|-- (MySQL|MariaDB)( dump |\s*$))|Server Type\s*: (MySQL|MariaDB)/i;
const mySqlWords = /^(auto_increment|innodb|utf8mb4|_binary)$/;
const backslashRemedy =
  'only MySQL reads that as an escape, and nothing shows that the file is from MySQL. If it is, add the first line "-- MySQL"; otherwise export the tables as CSV';

/** Reads the rows that `tables` wants from a dump of MySQL or MariaDB, and skips all else. Throws UsageError. */
export async function readSqlDump(file: string, chunks: AsyncIterable<Buffer>, tables: Tables): Promise<void> {
  const dump = new SqlDump(file, tables);
  const parser = dump.statements();
  parser.next();
  let lastLine = 1;
  // A dump that was cut between two statements shows it only by its missing last comment.
  let lacksLastComment = false;
  const tokenizer = new SqlTokenizer(file, (token) => {
    lastLine = token.line;
    dump.checkDialect(token);
    if (token.kind !== 'comment') return void parser.next(token);
    const text = token.bytes.toString('latin1', 0, 40);
    if (text.startsWith('-- PostgreSQL database dump'))
      throw new UsageError(
        `${file} is a dump of PostgreSQL; export each table in psql with \\copy TABLE to TABLE.csv csv header`,
      );
    if (/^-- (MySQL|MariaDB) dump /.test(text)) lacksLastComment = true;
    else if (text.startsWith('-- Dump completed')) lacksLastComment = false;
  });
  for await (const chunk of chunks) tokenizer.write(chunk);
  tokenizer.end();
  if (lacksLastComment || dump.isUnfinished) throw cutOff(file, lastLine);
}

class SqlDump {
  readonly #file: string;
  readonly #tables: Tables;
  #isInStatement = false;
  #isLocked = false;
  #isMySql = false;
  #previous: SqlToken | undefined;

  constructor(file: string, tables: Tables) {
    this.#file = file;
    this.#tables = tables;
  }

  get isUnfinished(): boolean {
    return this.#isInStatement || this.#isLocked;
  }

  /** Looks for signs of MySQL in each token. Until then, throws UsageError for one that its rules would misread. */
  checkDialect(token: SqlToken): void {
    if (this.#isMySql) return;
    const { kind, bytes, line } = token;
    this.#isMySql =
      kind === 'comment'
        ? mySqlComment.test(bytes.toString('latin1', 0, 1_000))
        : kind === 'name' || mySqlWords.test(keyOf(token));
    if (kind === 'comment') return;
    const before = this.#previous ?? token;
    this.#previous = token;
    const isBracketName =
      isMark(token, '[') && (isMark(before, '.') || /^(table|insert|into|use)$/.test(keyOf(before)));
    const isBatchEnd = keyOf(token) === 'go' && before.line < line && !isMark(before, ',') && !isMark(before, '(');
    if (isBracketName || isBatchEnd)
      throw new UsageError(
        `${this.#file} is a script of SQL Server, as line ${line} shows; export each table as CSV with a header`,
      );
    // In other dialects the value ends here, and the rows after it would pass as text.
    if (kind === 'string' && /(?<!\\)(\\\\)*\\'\s*[,)]/.test(bytes.toString('latin1')))
      throw new UsageError(`${this.#file}: line ${line} has a backslash before a quote; ${backslashRemedy}`);
  }

  *statements(): Parser {
    for (;;) {
      this.#isInStatement = false;
      let token = yield;
      this.#isInStatement = true;
      // These lines of Oracle's tools end without a semicolon.
      while (/^(prompt|rem|set)$/.test(keyOf(token))) {
        const { line } = token;
        while (token.line === line && !isMark(token, ';')) token = yield;
      }
      const verb = keyOf(token);
      if (verb === 'create') token = yield* this.#create();
      else if (verb === 'insert' || verb === 'replace') token = yield* this.#insert();
      else if (verb === 'lock' || verb === 'unlock') this.#isLocked = verb === 'lock';
      // The statements of stored routines, up to the next DELIMITER, are not data.
      else if (verb === 'delimiter') while (keyOf((token = yield)) !== 'delimiter');
      while (!isMark(token, ';')) token = yield;
    }
  }

  /** Reads the columns of CREATE TABLE. Returns the last token that it took. */
  *#create(): Parser<SqlToken> {
    let token = yield;
    if (keyOf(token) !== 'table') return token;
    let name = '';
    while ((token = yield).kind !== 'mark' || isMark(token, '.')) name = nameOf(token);
    if (!isMark(token, '(') || !this.#tables.mayWant(name)) return token;
    const definitions = yield* this.#list();
    const columns = definitions.flatMap(([first]) =>
      first === undefined || constraintWords.test(keyOf(first)) ? [] : [nameOf(first)],
    );
    this.#tables.define(name, columns);
    return token;
  }

  /** Reads the rows of INSERT. Returns the last token that it took. */
  *#insert(): Parser<SqlToken> {
    let name = '';
    let token = yield;
    for (; (token.kind !== 'mark' || isMark(token, '.')) && !/^(values?|set|select)$/.test(keyOf(token)); token = yield)
      name = nameOf(token);
    if (!this.#tables.mayWant(name)) return token;
    let columns = this.#tables.columnsOf(name);
    if (isMark(token, '(')) {
      columns = (yield* this.#list()).map(([first]) => (first === undefined ? '' : nameOf(first)));
      token = yield;
    }
    if (columns === undefined)
      throw new UsageError(
        `${this.#file}: line ${token.line} has rows of ${name}, whose columns no CREATE TABLE has named; dump without --no-create-info, or with --complete-insert`,
      );
    const add = this.#tables.adder(name, columns);
    if (add === undefined) return token;
    if (!isValues(token)) throw new UsageError(`${this.#file}: line ${token.line} has an INSERT without VALUES`);
    do {
      const { line } = (token = yield);
      if (!isMark(token, '(')) throw new UsageError(`${this.#file}: line ${line} has no row where one is expected`);
      add(
        (yield* this.#list()).map((tokens) => this.#valueOf(tokens)),
        `${this.#file}: line ${line}`,
      );
    } while (isMark((token = yield), ','));
    if (!isMark(token, ';') && keyOf(token) !== 'on')
      throw new UsageError(`${this.#file}: line ${token.line} has neither , nor ; after a row`);
    return token;
  }

  #valueOf(tokens: readonly SqlToken[]): Buffer | Unreadable {
    if (tokens.some(({ isTooLong }) => isTooLong))
      return {
        what: `a value of more than ${maxRecordBytes / 1024 / 1024} MiB`,
        remedy: 'leave that row out, or look for an unmatched quote',
      };
    if (!this.#isMySql && tokens.some(({ bytes }) => bytes.includes('\\')))
      return { what: 'a text with a backslash', remedy: backslashRemedy };
    return valueOf(tokens) ?? { what: 'an expression', remedy: 'export the table with mysqldump or as CSV' };
  }

  /** Reads a list up to its closing bracket. Returns the first tokens of each item. */
  *#list(): Parser<SqlToken[][]> {
    const items: SqlToken[][] = [[]];
    for (let depth = 0; ;) {
      const token = yield;
      if (isMark(token, ';') || items.length > maxColumns)
        throw new UsageError(`${this.#file}: line ${token.line} lacks a closing bracket`);
      if (isMark(token, '(')) depth++;
      if (isMark(token, ')') && depth-- === 0) return items;
      if (depth === 0 && isMark(token, ',')) items.push([]);
      else if ((items.at(-1)?.length ?? 0) <= maxLiteralTokens) items.at(-1)?.push(token);
    }
  }
}

function isMark({ kind, bytes }: SqlToken, mark: string): boolean {
  return kind === 'mark' && bytes[0] === mark.charCodeAt(0);
}

/** The key word that a token may be, in lower case. */
function keyOf({ kind, bytes }: SqlToken): string {
  return kind === 'word' ? bytes.toString('latin1', 0, 20).toLowerCase() : '';
}

function isValues(token: SqlToken): boolean {
  return /^values?$/.test(keyOf(token));
}

/** The name of a table or column, safe to show in a message. */
function nameOf({ kind, bytes }: SqlToken): string {
  return (kind === 'word' ? bytes : bytes.subarray(1, -1))
    .toString()
    .toLowerCase()
    .replaceAll(/\p{Cc}/gu, ' ');
}

/** Returns the bytes of a literal. NULL has none. Undefined for an expression, such as CONCAT('a', 'b'). */
function valueOf(tokens: readonly SqlToken[]): Buffer | undefined {
  const [first, ...rest] = tokens;
  if (first === undefined) return undefined;
  if (first.kind === 'string') return rest.length === 0 ? unquoted(first) : undefined;
  // A prefix: _binary 'L', N'L' or b'1'.
  if (/^(_\w+|n|b)$/.test(keyOf(first))) return valueOf(rest);
  const text = tokens.map(({ bytes }) => bytes.toString('latin1')).join('');
  const [, digits, quotedDigits] = /^(?:0x([\da-f]*)|x'([\da-f]*)')$/i.exec(text) ?? [];
  const hex = digits ?? quotedDigits;
  if (hex !== undefined) return Buffer.from(hex, 'hex');
  if (/^null$/i.test(text)) return Buffer.alloc(0);
  return /^(-?\d+(\.\d+)?|true|false)$/i.test(text) ? Buffer.from(text) : undefined;
}
