import type { JSX } from 'preact';
import { num, type Schedule } from '../state/calls.js';
import { onDemand } from './on-demand.js';

const WithVersions = onDemand(() => import('../forms/versions.js'));

/** Shows the versions of a schedule that has been changed. */
export function Versions({ schedule }: { schedule: Schedule }): JSX.Element | null {
  if (num(schedule.version) < 2) return null;
  return <WithVersions>{({ VersionList }) => <VersionList schedule={schedule} />}</WithVersions>;
}
