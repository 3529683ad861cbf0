import { useSignalEffect } from '@preact/signals';
import type { JSX } from 'preact';
import { escapeInvisible } from './format.ts';
import { Frame } from './components/frame.tsx';
import { GlobalSearch } from './components/global-search.tsx';
import { KeyHelp } from './components/keys.tsx';
import { Notices } from './components/notice.tsx';
import {
  WithAlerts,
  WithAudit,
  WithCalendars,
  WithFailures,
  WithGroups,
  WithJobForms,
  WithNodes,
  WithReruns,
  WithRun,
  WithRuns,
  WithScheduleForm,
  WithSchedules,
  WithSettings,
  WithTypes,
} from './components/on-demand.tsx';
import { ConfirmHost } from './components/dialog.tsx';
import { Home } from './pages/home.tsx';
import { Login } from './pages/login.tsx';
import { UnknownFilter, unknownFilter } from './pages/unknown-filter.tsx';
import { fromSegment, route } from './state/address.ts';
import { preferences } from './state/preferences.ts';
import { session } from './state/session.ts';
import { t } from './texts/texts.ts';

/** Returns the page for a path, with its title. */
function pageAt(path: string): { title: string; page: JSX.Element } {
  const [first = '', second = '', third = '', fourth] = path.split('/').map(fromSegment);
  const key = path;
  switch (first) {
    case '':
      return { title: t.pages.home, page: <Home /> };
    case 'runs':
      return second === ''
        ? { title: t.pages.runs, page: <WithRuns>{({ Runs }) => <Runs />}</WithRuns> }
        : { title: t.run, page: <WithRun>{({ Run }) => <Run key={key} id={second.trim().toLowerCase()} />}</WithRun> };
    case 'schedules':
      if (third === '')
        return { title: t.pages.schedules, page: <WithSchedules>{({ Schedules }) => <Schedules />}</WithSchedules> };
      return {
        title: third,
        page:
          fourth === 'edit' ? (
            <WithScheduleForm>
              {({ EditSchedule }) => <EditSchedule key={key} group={second} task={third} />}
            </WithScheduleForm>
          ) : (
            <WithSchedules>{({ Schedule }) => <Schedule key={key} group={second} task={third} />}</WithSchedules>
          ),
      };
    case 'failures':
      return { title: t.pages.failures, page: <WithFailures>{({ Failures }) => <Failures />}</WithFailures> };
    case 'again':
      return { title: t.rerun.title, page: <WithReruns>{({ Reruns }) => <Reruns />}</WithReruns> };
    case 'types':
      return third === ''
        ? { title: t.pages.types, page: <WithTypes>{({ Types }) => <Types />}</WithTypes> }
        : {
            title: third.slice(1) || t.standardType,
            page: <WithTypes>{({ Type }) => <Type key={key} group={second} type={third.slice(1)} />}</WithTypes>,
          };
    case 'groups':
      return { title: t.pages.groups, page: <WithGroups>{({ Groups }) => <Groups />}</WithGroups> };
    case 'nodes':
      return { title: t.pages.nodes, page: <WithNodes>{({ Nodes }) => <Nodes />}</WithNodes> };
    case 'audit':
      return { title: t.pages.audit, page: <WithAudit>{({ Audit }) => <Audit />}</WithAudit> };
    case 'alerts':
      return { title: t.pages.alerts, page: <WithAlerts>{({ Alerts }) => <Alerts />}</WithAlerts> };
    case 'calendars':
      return { title: t.calendars.title, page: <WithCalendars>{({ Calendars }) => <Calendars />}</WithCalendars> };
    case 'catalog':
      return {
        title: t.catalog.title,
        page: <WithAlerts>{({ CatalogPage }) => <CatalogPage name={second} />}</WithAlerts>,
      };
    case 'settings':
      return { title: t.pages.settings, page: <WithSettings>{({ Settings }) => <Settings />}</WithSettings> };
    case 'new':
      return { title: t.pages.new, page: <WithJobForms>{({ NewJobPage }) => <NewJobPage />}</WithJobForms> };
    default:
      return { title: t.noSuchPage, page: <NoPage /> };
  }
}

function NoPage(): JSX.Element {
  return (
    <div class="empty">
      <h1>{t.noSuchPage}</h1>
      <a href="./">{t.pages.home}</a>
    </div>
  );
}

/** Root component of the console. */
export function App(): JSX.Element {
  useSignalEffect(() => {
    const { theme, language } = preferences.value;
    document.documentElement.dataset['theme'] = theme;
    document.documentElement.lang = language;
  });
  if (session.value === undefined) return <Login />;
  const { title, page } = pageAt(route.value.path);
  const unknown = unknownFilter(route.value);
  document.title = `${escapeInvisible(title)} · LTS`;
  return (
    <>
      <Frame>{unknown === undefined ? page : <UnknownFilter name={unknown} />}</Frame>
      <ConfirmHost />
      <GlobalSearch />
      <KeyHelp />
      <Notices />
    </>
  );
}
