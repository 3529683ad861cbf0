import { referencesOf, unpacked } from '../../../../shared/catalog/entries.ts';
import { kindNamed, type NamedKind } from '../../../../shared/catalog/kinds.ts';
import { resolveCalendar, storedCalendarName } from '../../../../shared/calendar/open-times.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import { toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { Values } from '../../../../shared/job/field-checks.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { namespaceOf } from '../../../../shared/namespace/names.ts';
import type { Target } from '../../target.ts';
import { allEntries } from '../catalog/entries.ts';
import type { Definitions } from './read-definitions.ts';
import type { Step } from './step.ts';
import { namespaceOfEntry } from '../../../../shared/namespace/groups.ts';

/** Checks the names in definitions against the files and the store, so that nothing builds on a missing or failed entry. */
export class References {
  readonly #entries: Definitions['entries'];
  readonly #target: Target;
  /** The entries of the store and the files by kind and name. */
  readonly #known = new Map<string, Promise<Map<string, Values>>>();
  readonly #failed = new Set<string>();

  constructor({ entries }: Definitions, target: Target) {
    this.#entries = entries;
    this.#target = target;
  }

  /** Runs the step of an entry of the catalog if its references hold, and remembers a failure. */
  async runEntry(step: Step, run: (step: Step) => Promise<Step>): Promise<Step> {
    const { value = {} } = this.#entries.find(({ kind, name }) => kind === step.what && name === step.name) ?? {};
    const references = step.run || step.what === 'calendar' ? referencesOf(kindNamed(step.what), value) : [];
    const faults = await Promise.all(
      references.map(({ kind, name }) =>
        this.#faultOf(kind, name, namespaceOfEntry(step.name, value), kindNamed(step.what)),
      ),
    );
    const fault = faults.find(Boolean);
    const done = await run(failed(step, fault && `INVALID_ARGUMENT: ${fault}`));
    if (fault !== undefined || done.outcome === 'FAILED') this.#failed.add(`${step.what} ${step.name}`);
    return done;
  }

  /** Returns why a job must not be applied, if its calendar is missing or has failed. */
  async faultOfJob({ calendar, node_group: group = '' }: Job): Promise<string | undefined> {
    const fault = calendar?.name ? await this.#faultOf('calendar', calendar.name, namespaceOf(group)) : undefined;
    return fault && `NOT_FOUND: ${fault}`;
  }

  async #faultOf(kind: string, name: string, namespace: string, user?: NamedKind): Promise<string | undefined> {
    if (!this.#known.has(kind)) this.#known.set(kind, this.#read(kind));
    const known = await this.#known.get(kind);
    const stored = storedCalendarName(name, (each) => known?.get(each), namespace);
    if (stored === undefined) return `there is no ${kind} ${quoted(name)}; see "lts ${kind} list"`;
    if (this.#failed.has(`${kind} ${stored}`)) return `its ${kind} ${stored} could not be applied`;
    try {
      // Calendars of the files may form a circle, which the tracker sees only when they are stored.
      if (kind === 'calendar') resolveCalendar(name, (each) => known?.get(each), namespace);
      user?.checkReferred?.(name, known?.get(stored) ?? {});
      return undefined;
    } catch (error) {
      return toLtsError(error).message;
    }
  }

  async #read(kind: string): Promise<Map<string, Values>> {
    const stored = await allEntries(this.#target, kindNamed(kind));
    const known = new Map(stored.map(({ name, value }) => [name, unpacked(value).value]));
    for (const { name, value } of this.#entries.filter((each) => each.kind === kind))
      known.set(name, { ...value, local: (known.get(name) ?? value)['local'] });
    return known;
  }
}

/** Returns a step that would change something as failed, if there is a reason. */
export function failed(step: Step, reason: string | undefined): Step {
  const { run, warnings: _warnings, ...named } = step;
  return reason && run ? { ...named, outcome: 'FAILED', changes: reason } : step;
}
