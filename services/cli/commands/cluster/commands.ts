import { command, type CommandSet } from '../../command.ts';

/** `lts cluster`: the overview of the cluster. */
export const clusterCommands: CommandSet = {
  nouns: {},
  commands: [
    command({
      path: ['cluster'],
      description: 'Shows the trackers, the owners of partitions, the registry and the store.',
      arguments: [],
      options: {},
      examples: ['lts cluster'],
      exits: [],
      exitMeanings: { ok: 'A tracker has answered, also if the cluster is DEGRADED.' },
      handler: async () => (await import('./show-cluster.ts')).showCluster,
    }),
  ],
};
