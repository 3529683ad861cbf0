import { parse } from 'yaml';
import { deployText } from '../../harness/deploy/deploy-files.ts';

/** Returns the values of all members with this name, at any depth of a file of deploy/metrics/. */
function valuesIn(file: string, key: string): string[] {
  const found: string[] = [];
  JSON.stringify(parse(deployText(`metrics/${file}`)), (name, value: unknown) => {
    if (name === key && typeof value === 'string') found.push(value);
    return value;
  });
  return found;
}

/** The queries of the dashboard's panels, annotations and variables, as Grafana sends them with all groups and types. */
export const dashboardQueries: string[] = [
  ...valuesIn('dashboard.json', 'expr'),
  ...valuesIn('dashboard.json', 'query').flatMap((query) => /^label_values\((.*), \w+\)$/.exec(query)?.[1] ?? []),
].map((query) => query.replaceAll(/\$(group|type)\b/g, '.*').replaceAll('$__rate_interval', '5m'));

export const ruleQueries: string[] = valuesIn('rules.yaml', 'expr');

/** The queries for the backlog of the group demo, and for its age. */
export const scalingQueries: string[] = valuesIn('scaled-object.yaml', 'query');
