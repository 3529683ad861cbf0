import { type Checker, type Symbol as TypeSymbol, SymbolFlags, type Type, TypeFlags } from 'typescript/sync';
import { readLibraries } from '../kit/read-libraries.js';
import type { Facts } from './promises.js';

/** Returns the members of each exported value and type of a built checkout, from its .d.ts files. */
export function libraryExports(root: string): Facts {
  const libraries = readLibraries(root, (door, exports, checker) =>
    exports.flatMap((exported) => Object.entries(factsOf(checker, door, exported))),
  );
  return Object.fromEntries(libraries.flat());
}

function factsOf(checker: Checker, door: string, exported: TypeSymbol): Facts {
  const symbol = exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  const facts: Facts = {};
  if (symbol.flags & SymbolFlags.Value) {
    const type = checker.getTypeOfSymbol(symbol);
    facts[`value ${exported.name} of ${door}`] = type === undefined ? [] : membersOf(checker, type);
  }
  if (symbol.flags & SymbolFlags.Type)
    facts[`type ${exported.name} of ${door}`] = membersOf(checker, checker.getDeclaredTypeOfSymbol(symbol));
  return facts;
}

/** Members that all errors and classes have. */
const common = ['prototype', 'stack', 'cause', 'captureStackTrace', 'prepareStackTrace', 'stackTraceLimit'];

/**
 * Returns the names of the members, with `?` behind optional ones; the texts of a union of texts; and `()` for a
 * function.
 */
function membersOf(checker: Checker, type: Type): string[] {
  if (type.isUnionType())
    return type
      .getTypes()
      .map((one) => checker.typeToString(one))
      .filter((text) => !text.includes(' '));
  if (type.flags & (TypeFlags.StringLike | TypeFlags.NumberLike)) return [checker.typeToString(type)];
  const called = checker.getSignaturesOfType(type, 0).length > 0 ? ['()'] : [];
  const made = checker.getSignaturesOfType(type, 1).length > 0 ? ['new()'] : [];
  const members = checker
    .getPropertiesOfType(type)
    .filter(({ name }) => !name.startsWith('__') && name !== '_private' && !common.includes(name))
    .map(({ name, flags }) => `${name}${flags & SymbolFlags.Optional ? '?' : ''}`);
  return [...called, ...made, ...members];
}
