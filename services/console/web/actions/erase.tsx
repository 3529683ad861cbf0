import { ask } from '../components/dialog.tsx';
import { call } from '../state/call.ts';
import type { Run } from '../state/calls.ts';
import { changeTexts } from '../texts/change-texts.ts';
import type { Action } from './action.tsx';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';

/** Erases the content of an ended run after a confirmation. */
export function eraseAction({ instance_id = '', job }: Run): Action {
  const confirm = (): void =>
    ask({
      title: changeTexts.eraseTitle(shownTaskId(job)),
      body: <p>{changeTexts.eraseHelp}</p>,
      button: changeTexts.erase,
      isDangerous: true,
      run: async () => {
        await call('JobService/EraseJobs', { instance_id, node_group: job?.node_group ?? '' });
        return { text: changeTexts.erased };
      },
    });
  return {
    label: changeTexts.erase,
    icon: 'trash',
    method: 'JobService/EraseJobs',
    group: job?.node_group,
    isDangerous: true,
    run: confirm,
  };
}
