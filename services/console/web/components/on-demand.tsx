import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { t } from '../texts/texts.ts';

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
        () => setState({ failure: t.pageNotLoaded }),
      );
    }, []);
    if (state.failure !== undefined) return <p class="failure">{state.failure}</p>;
    return state.module === undefined ? <div class="loading" aria-label={t.loading} /> : children(state.module);
  };
}

export const WithWorkflows = onDemand(() => import('../workflow/views.ts'));
export const WithRuns = onDemand(() => import('../pages/runs.tsx'));
export const WithFailures = onDemand(() => import('../pages/failures.tsx'));
export const WithRun = onDemand(() => import('../pages/run.tsx'));
export const WithJobForms = onDemand(() => import('../forms/new.tsx'));
export const WithSettings = onDemand(() => import('../pages/settings.tsx'));
export const WithAlerts = onDemand(() => import('../alerts/alerts.tsx'));
export const WithAudit = onDemand(() => import('../pages/audit.tsx'));
export const WithReruns = onDemand(() => import('../pages/rerun.tsx'));
export const WithCalendars = onDemand(() => import('../catalog/calendars.tsx'));
export const WithNodes = onDemand(() => import('../pages/nodes.tsx'));
export const WithTypes = onDemand(() => import('../pages/types.tsx'));
export const WithGroups = onDemand(() => import('../pages/groups.tsx'));
export const WithSchedules = onDemand(() => import('../schedules/pages.ts'));
export const WithScheduleForm = onDemand(() => import('../forms/edit.tsx'));
