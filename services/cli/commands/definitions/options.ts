import { bool, int, list, path, text } from '../../../../shared/config/kinds.ts';
import { groupsOption } from '../../options/group-filter.ts';

export const applyOptions = {
  file: {
    schema: list(path('file')),
    default: [],
    description: 'The same files, separated by commas.',
  },
  dryRun: { schema: bool(), default: false, description: 'Only shows what would change.' },
  prune: {
    schema: bool(),
    default: false,
    description:
      'Deletes the schedules that are in none of the files, in the groups that the files name. Does the same for alert rules, silences and failure handlers, if the files contain any. Keeps entries that have an owner. With --owner, deletes only the entries that this owner no longer declares, in all groups. Deletes nothing if an entry fails.',
  },
  owner: {
    schema: text({ word: 'name', max: 128 }),
    description:
      'Declares the schedules and failure handlers for this owner, as client.apply does. Needs only the role submit for them.',
  },
  revision: {
    schema: int({ min: 1, max: Number.MAX_SAFE_INTEGER }),
    description:
      'With --owner: the number of this deployment. A revision that is lower than an earlier one changes nothing. Default: the highest so far.',
  },
  force: {
    schema: bool(),
    default: false,
    description: 'Recreates schedules that have ended or were deleted. With --owner, applies a lower revision too.',
  },
  keepEdits: {
    schema: bool(),
    default: false,
    description:
      'With --owner: writes only the fields of a schedule that have changed in the files, and deletes no suspended schedule. --force overrides it.',
  },
  sharedCalendars: {
    schema: bool(),
    default: false,
    description: 'In a namespace: changes the calendars that all namespaces share, instead of its own.',
  },
} as const;

export const exportOptions = {
  group: groupsOption,
  outDir: {
    schema: path('folder'),
    description: 'Writes files that are small enough for lts apply into this empty folder.',
  },
} as const;
