import { session } from '../state/session.ts';
import { t } from '../texts/texts.ts';
import type { KindView } from './kind-view.ts';

export function allKinds(): readonly KindView[] {
  return session.value?.kinds ?? [];
}

export function kindNamed(name: string): KindView | undefined {
  return allKinds().find((kind) => kind.name === name);
}

function capitalized(name: string): string {
  return name.replaceAll('_', ' ').replace(/^./, (first) => first.toUpperCase());
}

/** Returns the heading of a kind's list. Kinds without texts get their English names. */
export function titleOfKind({ name, plural }: KindView): string {
  return t.catalog.kinds[name]?.title ?? capitalized(plural);
}

export function titleOfField(kind: KindView, field: string): string {
  return t.catalog.kinds[kind.name]?.fields[field]?.[0] ?? capitalized(field);
}
