import { basename } from 'node:path';
import { type Node, SyntaxKind } from 'typescript/ast';
import { type Checker, type Symbol as TypeSymbol, SymbolFlags } from 'typescript/sync';
import { packageRoot } from '../../shared/package-root.ts';
import { readLibraries } from '../kit/read-libraries.ts';
import { commonFirst, isOutputOnly, isPublic } from './field-order.ts';
import { describedElsewhere, generatedPage, inline, slug, table } from './markdown.ts';

const introductions: Record<string, string> = {
  client:
    'It submits jobs, manages schedules and receives results. [Getting started](../guides/getting-started.md) has examples.',
  worker: 'It runs jobs. [Workers](../guides/workers.md) has examples.',
  'job-type': 'It defines a job once for producers and workers. [Typed jobs](../guides/typed-jobs.md) has examples.',
  testing: 'It runs jobs in tests. [Testing](../guides/testing.md) has examples.',
  embedded: 'It runs the scheduler inside an application. [Embedding](../guides/embedded.md) has examples.',
};

const namedTypes = SymbolFlags.Class | SymbolFlags.Interface | SymbolFlags.TypeAlias;

const pathOf = (symbol: TypeSymbol): string => symbol.declarations[0]?.path ?? '';
const isOurs = (symbol: TypeSymbol): boolean => pathOf(symbol).startsWith('/dist/', packageRoot.length);
const isOfContract = (symbol: TypeSymbol): boolean => pathOf(symbol).includes('/grpc/generated/');
const nodesOf = (symbol: TypeSymbol): Node[] => symbol.declarations.flatMap((handle) => handle.resolve() ?? []);

/** Returns a declaration on one line, without comments and without the affixes of generated names. */
function signatureOf(node: Node): string {
  return node
    .getText()
    .replaceAll(/\/\*\*[\s\S]*?\*\/|^export (declare )?|;$|_lts_v1_|__Output/g, '')
    .replaceAll(/\s+/g, ' ')
    .replaceAll('; }', ' }')
    .replace(/^'(\w+)'/, '$1')
    .replace(/^(\w+\??: )\(([^()]+)\)$/, '$1$2')
    .replace(/\((\w+)\)\[\]$/, '$1[]');
}

const code = (text: string): string => (text.includes('`') ? `\`\` ${text} \`\`` : `\`${text}\``);

/** One declaration of a member. A method has one for each overload. */
interface Member {
  name: string;
  comment: string;
  node: Node;
  /** The message of the contract that declares the member, if any. */
  message: string | undefined;
}

/** The symbols and members that earlier pages describe. */
interface Described {
  /** The page of each symbol that an earlier library describes. */
  symbols: Map<TypeSymbol, string>;
  /** The page and the section of each member, by its signature and comment. */
  members: Map<string, { page: string; section: string }>;
}

/** Returns the declaration of the class or interface in which a member is declared. */
const ownerOf = ({ node }: Member): Node & { name?: Node } => node.parent;

/** Hides internal fields, and in requests the fields that only the server sets. */
const isShown = (member: Member): boolean =>
  isPublic(member) && (!isOutputOnly(member) || ownerOf(member).name?.getText().endsWith('__Output') === true);

/** The reference of one library: its exports, then the unexported types that their signatures name. */
class LibraryPage {
  private readonly checker: Checker;
  private readonly exported: readonly TypeSymbol[];
  /** All symbols that get a section. Grows while the sections are written. */
  readonly symbols: Set<TypeSymbol>;
  private readonly page: string;
  private readonly described: Described;

  constructor(page: string, checker: Checker, exports: readonly TypeSymbol[], described: Described) {
    this.page = page;
    this.described = described;
    this.checker = checker;
    // Types that are exported only for inferred declarations get a section where a signature names them.
    const named = exports.filter((each) => !pathOf(each).endsWith('/inferred-types.d.ts'));
    this.exported = named.map((each) => this.resolve(each)).toSorted((a, b) => a.name.localeCompare(b.name, 'en'));
    this.symbols = new Set(this.exported);
  }

  blocks(): string[] {
    const values = this.exported.filter(({ flags }) => flags & SymbolFlags.Value);
    const types = this.exported.filter((symbol) => !values.includes(symbol));
    const blocks = [
      `Classes and functions: ${values.map((symbol) => this.link(symbol)).join(', ')}.`,
      '## Classes and functions',
      ...values.flatMap((symbol) => this.section(symbol)),
      '## Types',
      ...types.flatMap((symbol) => this.section(symbol)),
      '## Supporting types',
      'The signatures above use these types.',
    ];
    for (const symbol of this.symbols) if (!this.exported.includes(symbol)) blocks.push(...this.section(symbol));
    return blocks;
  }

  /** Returns the index of the library: its classes and functions, and the names of its types. */
  index(): string[] {
    const values = this.exported.filter(({ flags }) => flags & SymbolFlags.Value);
    const rows = values.map((symbol) => {
      const [summary = ''] = symbol.getDocumentationComment(this.checker).split(/(?<=\.)\s+(?=[A-Z`])|\n\n/);
      const members = new Set(this.membersOf(symbol).map(({ name }) => name));
      members.delete('constructor');
      return [code(symbol.name), inline(summary), [...members].map(code).join(', ')];
    });
    const types = this.exported.filter((symbol) => !values.includes(symbol));
    return [table(['export', 'meaning', 'members'], rows), `Types: ${types.map(({ name }) => code(name)).join(', ')}.`];
  }

  private resolve(symbol: TypeSymbol): TypeSymbol {
    return symbol.flags & SymbolFlags.Alias ? this.checker.getAliasedSymbol(symbol) : symbol;
  }

  private section(symbol: TypeSymbol): string[] {
    const members = this.membersOf(symbol);
    const homes = new Map<string, Member[]>();
    for (const member of members) {
      const home = this.homeOf(member, symbol);
      homes.set(home, [...(homes.get(home) ?? []), member]);
    }
    const own = homes.get('') ?? [];
    homes.delete('');
    // The table of members says all about an interface, and about another name for a message of the contract.
    const heads = nodesOf(symbol).filter(
      (node) =>
        !(symbol.flags & (SymbolFlags.Class | SymbolFlags.Interface)) && !/= \w+__Output;$/.test(node.getText()),
    );
    const [base] = /^[^{]*?\bclass \w+ (extends \w+)/.exec(nodesOf(symbol)[0]?.getText() ?? '')?.slice(1) ?? [];
    const shown = members.length > 0 ? own.map(({ node }) => node) : heads;
    const links = new Set(shown.flatMap((node) => this.typesIn(node)).map((type) => this.link(type)));
    links.delete(this.link(symbol));
    const rows = own.map(({ name, node, comment }, at) => [
      code(signatureOf(node)),
      own[at - 1]?.name === name ? 'An overload of the above.' : inline(comment),
    ]);
    return [
      `### ${symbol.name}`,
      base === undefined ? '' : code(`class ${symbol.name} ${base}`),
      ...heads.map((node) => code(signatureOf(node))),
      symbol.getDocumentationComment(this.checker).replaceAll(/^```\w/gm, '<!-- not run: part of a comment -->\n$&'),
      rows.length === 0 ? '' : table(['member', 'meaning'], rows),
      ...describedElsewhere(Array.from(homes, ([home, held]) => [home, held.map(({ name }) => name)])),
      links.size === 0 ? '' : `Uses ${[...links].join(', ')}.`,
    ];
  }

  /** Returns a link to the section that describes a member of `symbol`, or '' if its own section is to do so. */
  private homeOf(member: Member, symbol: TypeSymbol): string {
    const { comment, message } = member;
    if (message !== undefined) return `[${message}](contract.md#${slug(message)})`;
    if (comment === '') return '';
    const key = `${signatureOf(member.node)} ${comment}`;
    const known = this.described.members.get(key);
    if (known !== undefined)
      return `[${known.section}](${known.page === this.page ? '' : known.page}#${slug(known.section)})`;
    const owner = this.exported.find((each) => nodesOf(each).includes(ownerOf(member)));
    if (owner !== undefined && owner !== symbol) return this.link(owner);
    this.described.members.set(key, { page: this.page, section: symbol.name });
    return '';
  }

  /** Returns the declarations of the public members, inherited ones included, each with its comment. */
  private membersOf(symbol: TypeSymbol): Member[] {
    if (!(symbol.flags & namedTypes)) return [];
    const type = this.checker.getDeclaredTypeOfSymbol(symbol);
    if (type.isUnionType()) return [];
    // Users construct only the classes that they can import.
    const isConstructed = symbol.flags & SymbolFlags.Class && this.exported.includes(symbol);
    const statics = isConstructed ? [...symbol.getMembers().values(), ...symbol.getExports().values()] : [];
    const members = [
      ...statics.filter((each) => nodesOf(each).some((node) => /^(constructor\(|static )/.test(node.getText()))),
      ...this.checker.getPropertiesOfType(type).filter(isOurs),
    ];
    const declared = members.flatMap((member) =>
      nodesOf(member)
        .filter((node) => !/^(private |protected |#|'_)/.test(node.getText()))
        .map((node): Member => ({
          name: member.name.replace('__constructor', 'constructor').replace(/^__@(\w+)@\d+$/, '[Symbol.$1]'),
          comment: member.getDocumentationComment(this.checker),
          node,
          message: isOfContract(member) ? basename(pathOf(member), '.d.ts') : undefined,
        })),
    );
    return commonFirst(
      declared.filter(isShown),
      declared.some(({ message }) => message === 'Job'),
    );
  }

  /** Returns the types of this package that a declaration names. */
  private typesIn(node: Node): TypeSymbol[] {
    // `Pick` takes a few members of a type that is internal as a whole.
    if (node.getText().startsWith('Pick<')) return [];
    const found: TypeSymbol[] = [];
    node.forEachChild((child) => void found.push(...this.typesIn(child)));
    const named = node.kind === SyntaxKind.Identifier ? this.checker.getSymbolAtLocation(node) : undefined;
    const symbol = named && this.resolve(named);
    return symbol !== undefined && symbol.flags & namedTypes && isOurs(symbol) ? [symbol] : found;
  }

  /** Returns a link to the section of a symbol, and queues that section. */
  private link(symbol: TypeSymbol): string {
    const name = symbol.name.replace('__Output', '');
    if (isOfContract(symbol) && !this.exported.includes(symbol)) return `[${name}](contract.md#${slug(name)})`;
    const page = this.exported.includes(symbol) ? undefined : this.described.symbols.get(symbol);
    if (page !== undefined) return `[${name}](${page}#${slug(name)})`;
    this.symbols.add(symbol);
    return `[${name}](#${slug(name)})`;
  }
}

const indexIntroduction = `The exports of the five entries of the package. The declaration files describe each member and option, so your editor shows them.
The site of this manual, which \`npm run docs:site\` builds in a clone, has them in full too.`;

/** The path and the text of a page. */
type Page = [name: string, text: string];

/** Returns the manual's index of the libraries, and the site's page for each. Reads the .d.ts files of the build. */
export function libraryPages(): { index: Page; full: Page[] } {
  const index: string[] = [];
  const described: Described = { symbols: new Map(), members: new Map() };
  const full = readLibraries(packageRoot, (library, exports, checker): Page => {
    const name = basename(library);
    const page = new LibraryPage(`${name}.md`, checker, exports, described);
    const text = generatedPage(`The ${name} library`, [
      `All exports of \`${library}\`. ${introductions[name] ?? ''}`,
      ...page.blocks(),
    ]);
    for (const symbol of page.symbols) if (!described.symbols.has(symbol)) described.symbols.set(symbol, `${name}.md`);
    index.push(`## ${name}`, `Import from \`${library}\`. ${introductions[name] ?? ''}`, ...page.index());
    return [`docs/site/${name}.md`, text];
  });
  return {
    index: ['docs/reference/node.md', generatedPage('The Node.js library', [indexIntroduction, ...index])],
    full,
  };
}
