import type { Rights } from '../../../../shared/access/rights.ts';
import {
  changedFields,
  checkedEntry,
  referencesOf,
  unpacked,
  withSecretsHidden,
  withSecretsKept,
} from '../../../../shared/catalog/entries.ts';
import { refuseUndoingAll } from '../../../../shared/catalog/failure-handler.ts';
import { entryNameCheck } from '../../../../shared/catalog/field-checks.ts';
import { catalogKinds, groupsOfEntry, kindNamed, type NamedKind } from '../../../../shared/catalog/kinds.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { CatalogEntry } from '../../../../shared/grpc/generated/lts/v1/CatalogEntry.ts';
import type { ReceivedOf, ReplyOf } from '../../../../shared/grpc/methods.ts';
import type { Values } from '../../../../shared/job/field-checks.ts';
import { allApplied, handlerOwner } from './applied.ts';
import {
  type CalendarChangeDeps,
  checkCalendarChange,
  requireCalendarUsers,
  requireUnusedCalendar,
  storedCalendars,
  withStoredScope,
} from '../schedules/calendars/calendar-changes.ts';
import type { Catalog, Entry } from '../../store/catalog/catalog.ts';
import { countedGroups, coveringGroup, ownersOf, requireNamespace, requireRoom } from './entry-borders.ts';
import { keepHandlerStart } from '../failure-handlers/failure-handlers.ts';
import { storedCalendarName } from '../../../../shared/calendar/open-times.ts';
import { namespaceOfEntry } from '../../../../shared/namespace/groups.ts';
import { newestRuns } from '../../store/find-runs.ts';
import type { WithStatus } from '../../store/status-store.ts';

const [maxPageEntries, maxPageBytes] = [1_000, 1024 * 1024];

/** The rights of a caller. Undefined if the cluster asks for no tokens. */
type CallerRights = Rights | undefined;
type NamedValue = { name: string; value: Values };

export interface CatalogRequestDeps extends CalendarChangeDeps {
  store: CalendarChangeDeps['store'] & WithStatus<'listInstances' | 'listNextSchedules'>;
}

/** Handles the requests of users on the catalog, by the rows of its kinds. */
export class CatalogRequests {
  readonly #catalog: Catalog;
  readonly #deps: CatalogRequestDeps;

  constructor(deps: CatalogRequestDeps) {
    this.#catalog = deps.catalog;
    this.#deps = deps;
  }

  async list(
    { kind: kindName, prefix, page_token: after }: ReceivedOf<'CatalogService/ListCatalog'>,
    rights: CallerRights,
  ): Promise<ReplyOf<'CatalogService/ListCatalog'>> {
    const kind = kindNamed(kindName);
    await this.#catalog.refresh();
    const found = [...this.#catalog.documents<Values>(kind.name).values()]
      .filter(
        ({ name, value }) => name > after && name.startsWith(prefix) && may('read', kind, { name, value }, rights),
      )
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const applied = kind.name === 'handler' ? allApplied(this.#catalog) : [];
    let bytes = 0;
    const page = found
      .slice(0, maxPageEntries)
      .filter(({ body }) => (bytes += Buffer.byteLength(body)) <= maxPageBytes);
    return {
      entries: page.map((entry) => ({
        ...toCatalogEntry(kind, entry),
        owner: handlerOwner(applied, entry.value['node_group'], entry.value['type']),
      })),
      next_page_token: page.length < found.length ? (page.at(-1)?.name ?? '') : '',
    };
  }

  async get(kindName: string, name: string, rights: CallerRights): Promise<CatalogEntry> {
    const kind = kindNamed(kindName);
    const entry = await this.#stored(kind, name);
    requireRight('read', kind, entry, rights);
    return toCatalogEntry(kind, entry);
  }

  async put(
    request: ReceivedOf<'CatalogService/PutCatalogEntry'>,
    rights: CallerRights,
  ): Promise<ReplyOf<'CatalogService/PutCatalogEntry'>> {
    const { name, dry_run: isDryRun } = request;
    const { kind, value: given } = unpacked(request.value);
    const checked = checkedEntry(kind, name, given);
    requireRight('write', kind, { name, value: checked }, rights);
    const before = await this.#catalog.find<Values>(kind.name, name);
    if (before !== undefined) requireRight('write', kind, before, rights);
    requireRevision(kind, name, before, request.expected_revision);
    const scoped = kind.name === 'calendar' ? { ...withStoredScope(name, checked, before?.value) } : checked;
    const value = checkedEntry(kind, name, withSecretsKept(kind, scoped, before?.value));
    if (kind.name === 'handler') refuseUndoingAll(value, before?.value);
    await this.#requireBorders(kind, { name, value }, before?.value, rights);
    const changes = {
      created: before === undefined,
      changed_fields: before ? changedFields(before.value, value) : [],
      warnings:
        kind.name === 'calendar'
          ? await checkCalendarChange(this.#deps, name, value, rights)
          : await this.#unknownGroups(kind, value, before?.value),
      local: value['local'] === true,
      undoes: value['undoes'] === true,
    };
    const unchanged = { ...changes, entry: before === undefined ? null : toCatalogEntry(kind, before) };
    if (before !== undefined && changes.changed_fields.length === 0) return unchanged;
    if (!isDryRun) await this.#requireReferred(kind, { name, value });
    const [group = ''] = ownersOf(kind, name, value);
    if (before === undefined) requireRoom(kind, countedGroups(this.#catalog, kind), group);
    if (isDryRun) return unchanged;
    if (before && kind.name === 'handler') await keepHandlerStart(this.#catalog, before);
    const stored = await this.#catalog.put(kind.name, name, value, before);
    if (stored === undefined) throw changedMeanwhile(kind, name);
    return { ...changes, entry: toCatalogEntry(kind, stored) };
  }

  async delete(request: ReceivedOf<'CatalogService/DeleteCatalogEntry'>, rights: CallerRights): Promise<void> {
    const { name } = request;
    const kind = kindNamed(request.kind);
    const entry = await this.#stored(kind, name);
    requireRight('write', kind, entry, rights);
    requireRevision(kind, name, entry, request.expected_revision);
    await this.#catalog.refresh();
    for (const other of catalogKinds)
      for (const { name: user, value } of this.#catalog.documents<Values>(other.name).values())
        if (
          this.#storedReferences(other, { name: user, value }).some(
            (each) => each.kind === kind.name && each.name === name,
          )
        )
          throw new LtsError(
            'NOT_CHANGEABLE',
            `${other.name} ${user} refers to ${kind.name} ${name}; change or delete it first`,
          );
    if (kind.name === 'calendar') await requireUnusedCalendar(this.#deps, name, rights);
    if (!(await this.#catalog.delete(entry))) throw changedMeanwhile(kind, name);
  }

  /** Returns the value that a request replaces or deletes, as the audit may show it. Undefined if there is none. */
  async formerValue(request: Values): Promise<object | undefined> {
    const { name, kind: named, value } = request as { name: string; kind?: string; value?: { kind?: string } | null };
    const kind = kindNamed(named ?? value?.kind ?? '');
    const entry = await this.#catalog.find<Values>(kind.name, name);
    return entry && { value: { [kind.name]: withSecretsHidden(kind, entry.value) } };
  }

  /** Returns the group for the audit of a request: one whose administrators may see both the old and the new value. */
  async auditedGroup(request: Values): Promise<string> {
    const { name, kind: named, value } = request as { name: string; kind?: string; value?: Values | null };
    const kind = kindNamed(named ?? (value?.['kind'] as string | undefined) ?? '');
    const values = [
      (await this.#catalog.find<Values>(kind.name, name))?.value,
      value?.[kind.name] as Values | undefined,
    ];
    return coveringGroup(values.flatMap((each) => (each ? ownersOf(kind, name, each) : [])));
  }

  /** Warns of the new groups of an alert rule that have neither runs nor schedules, since they may be mistyped. */
  async #unknownGroups(kind: NamedKind, value: Values, before: Values | undefined): Promise<string[]> {
    const groupsOf = (rule?: Values): string[] => (rule?.['node_groups'] as string[] | undefined) ?? [];
    const added = kind.name === 'alert' ? groupsOf(value).filter((each) => !groupsOf(before).includes(each)) : [];
    const { store } = this.#deps;
    const warnings: string[] = [];
    for (const nodeGroup of added.filter((each) => !each.endsWith('*'))) {
      const found = [
        ...(await newestRuns(store, { nodeGroup, states: [] }, 1, 20)),
        ...(await store.status.listNextSchedules(nodeGroup, { nextAt: 0, sched: 0 }, 1)),
      ];
      if (found.length === 0) warnings.push(`group ${nodeGroup} has no recent jobs; check its spelling`);
    }
    return warnings;
  }

  /** Checks what a change does to other groups. Names and references that are already stored stay valid. */
  async #requireBorders(
    kind: NamedKind,
    { name, value }: NamedValue,
    before: Values | undefined,
    rights: CallerRights,
  ): Promise<void> {
    const calendarsOf = (each: Values): string[] =>
      referencesOf(kind, each).flatMap((other) => (other.kind === 'calendar' ? other.name : []));
    const known = before ? calendarsOf(before) : [];
    for (const each of calendarsOf(value))
      if (!known.includes(each)) requireNamespace('refer to calendar', each, rights);
    if (before === undefined) requireNamespace(`create ${kind.name}`, name, rights);
    // A new local calendar takes over the users of the shared one.
    if (kind.name === 'calendar' && (before ? changedFields(before, value).length > 0 : value['local']))
      await requireCalendarUsers(this.#deps, name, value, rights);
  }

  async #stored(kind: NamedKind, name: string): Promise<Entry<Values>> {
    entryNameCheck(name, 'name');
    const entry = await this.#catalog.find<Values>(kind.name, name);
    if (entry !== undefined) return entry;
    throw new LtsError('NOT_FOUND', `there is no ${kind.name} ${quoted(name)}; see "lts ${kind.name} list"`);
  }

  /** Returns the entries that a value names, with the stored names of calendars. That of a missing one is empty. */
  #storedReferences(kind: NamedKind, { name, value }: NamedValue): { kind: string; name: string; given: string }[] {
    const storedName = (given: string): string =>
      storedCalendarName(given, storedCalendars(this.#catalog), namespaceOfEntry(name, value)) ?? '';
    return referencesOf(kind, value).map((each) => ({
      ...each,
      given: each.name,
      ...(each.kind === 'calendar' && { name: storedName(each.name) }),
    }));
  }

  async #requireReferred(kind: NamedKind, entry: NamedValue): Promise<void> {
    await this.#catalog.refresh();
    for (const { kind: other, name, given } of this.#storedReferences(kind, entry)) {
      const referred = await this.#catalog.find<Values>(other, name);
      if (referred === undefined)
        throw new LtsError('INVALID_ARGUMENT', `there is no ${other} ${quoted(given)}; see "lts ${other} list"`);
      kind.checkReferred?.(name, referred.value);
    }
  }
}

function may(access: 'read' | 'write', kind: NamedKind, { name, value }: NamedValue, rights: CallerRights): boolean {
  const allowed = rights?.groupsOf(kind[access]);
  if (allowed === undefined) return true;
  const groups = kind.isShared && access === 'write' ? [name] : groupsOfEntry(kind, value);
  if (groups === undefined) return access === 'read' ? !allowed.isEmpty : allowed.isAll;
  return groups.every((group) => allowed.includes(group));
}

function requireRight(access: 'read' | 'write', kind: NamedKind, entry: NamedValue, rights: CallerRights): void {
  if (may(access, kind, entry, rights)) return;
  const { name } = entry;
  const where = kind.isShared ? `a group named ${name}` : kind.groupField ? 'all groups that it covers' : 'all groups';
  throw new LtsError(
    'NOT_PERMITTED',
    `to ${access === 'read' ? 'read' : 'change'} ${kind.name} ${name}, a token needs the role ${kind[access].join(' or ')} in ${where}`,
  );
}

function requireRevision(kind: NamedKind, name: string, entry: Entry<Values> | undefined, expected?: number): void {
  if (expected !== undefined && expected !== (entry?.revision ?? 0)) throw changedMeanwhile(kind, name);
}

function changedMeanwhile(kind: NamedKind, name: string): LtsError {
  return new LtsError('VERSION_CONFLICT', `${kind.name} ${name} was changed meanwhile; read it again`);
}

function toCatalogEntry(kind: NamedKind, { name, revision, changedAt, value }: Entry<Values>): CatalogEntry {
  return { name, revision, changed_at: changedAt, value: { [kind.name]: withSecretsHidden(kind, value) } };
}
