import type { Database, Statement } from 'better-sqlite3';
import { type GroupChoice, isChosen } from '../../group-choice.ts';

/**
 * Whether a column with names has a group that the filter `@nodeGroup` selects, with its `patternsOf` as `@groups`. Names
 * of groups have no characters that GLOB treats specially.
 */
export function hasChosen(column: string): string {
  return `(@nodeGroup = '' OR EXISTS (SELECT 1 FROM json_each(@groups) c WHERE ${column} GLOB c.value))`;
}

export function patternsOf(choice: GroupChoice): string {
  return JSON.stringify(choice.split(','));
}

/** Finds the numbers of the groups that a filter selects. */
export class ChosenGroups {
  readonly #one: Statement<[string], number>;
  readonly #all: Statement<[], { id: number; name: string }>;

  constructor(db: Database) {
    this.#one = db.prepare<[string], number>('SELECT group_id FROM node_group WHERE name = ?').pluck();
    this.#all = db.prepare('SELECT group_id AS id, name FROM node_group');
  }

  /** Returns a JSON list for `json_each`, or an empty text for all groups. */
  ids(choice: GroupChoice): string {
    if (choice === '') return '';
    const ids = /[,*]/.test(choice)
      ? this.#all.all().flatMap(({ id, name }) => (isChosen(name, choice) ? [id] : []))
      : [this.#one.get(choice)].filter((id) => id !== undefined);
    return JSON.stringify(ids);
  }
}
