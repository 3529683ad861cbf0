import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { t } from '../texts/texts.js';

type With<Module> = (props: { children: (module: Module) => JSX.Element }) => JSX.Element;

/** Makes a component that loads a module when it is first shown, so that other pages open without it. */
export function onDemand<Module>(load: () => Promise<Module>): With<Module> {
  let loaded: Module | undefined;
  return function OnDemand({ children }) {
    const [state, setState] = useState<{ module?: Module | undefined; failure?: string }>({ module: loaded });
    useEffect(() => {
      if (loaded !== undefined) return;
      load().then(
        (module) => setState({ module: (loaded = module) }),
        (error: unknown) => setState({ failure: String(error) }),
      );
    }, []);
    if (state.failure !== undefined) return <p class="failure">{state.failure}</p>;
    return state.module === undefined ? <div class="loading" aria-label={t.loading} /> : children(state.module);
  };
}

export const WithWorkflows = onDemand(() => import('../workflow/views.js'));
export const WithRuns = onDemand(() => import('../pages/runs.js'));
export const WithFailures = onDemand(() => import('../pages/failures.js'));
export const WithRun = onDemand(() => import('../pages/run.js'));
export const WithJobForms = onDemand(() => import('../forms/new.js'));
export const WithSettings = onDemand(() => import('../pages/settings.js'));
export const WithAlerts = onDemand(() => import('../alerts/alerts.js'));
export const WithAudit = onDemand(() => import('../pages/audit.js'));
export const WithReruns = onDemand(() => import('../pages/rerun.js'));
export const WithCalendars = onDemand(() => import('../catalog/calendars.js'));
export const WithNodes = onDemand(() => import('../pages/nodes.js'));
export const WithTypes = onDemand(() => import('../pages/types.js'));
export const WithGroups = onDemand(() => import('../pages/groups.js'));
export const WithSchedules = onDemand(() => import('../schedules/pages.js'));
export const WithScheduleForm = onDemand(() => import('../forms/edit.js'));
