import { command, type CommandSet } from '../../command.ts';
import { checkOptions, listOptions } from './options.ts';

/** `lts node`: commands on trackers and workers. */
export const nodeCommands: CommandSet = {
  nouns: {
    node: 'Nodes of the cluster: list, drain, undrain, check.',
  },
  commands: [
    command({
      path: ['node', 'list'],
      description: 'Lists trackers, workers, receivers of results and gateways.',
      arguments: [],
      options: listOptions,
      examples: ['lts node list'],
      exits: [],
      handler: async () => (await import('./list-nodes.ts')).listNodes,
    }),
    command({
      path: ['node', 'drain'],
      description:
        'Gives a tracker or worker no more work until it is undrained. The partitions of a tracker move to other trackers. Running jobs finish normally.',
      arguments: [{ name: 'node-id', required: true, description: 'Id of the node, as lts node list shows it.' }],
      options: {},
      examples: ['lts node drain tracker-2'],
      exits: ['notFound'],
      handler: async () => (await import('./drain-node.ts')).drainNode,
    }),
    command({
      path: ['node', 'undrain'],
      description: 'Ends the drain of a tracker or worker, so that it gets work again.',
      arguments: [{ name: 'node-id', required: true, description: 'Id of the node, as lts node list shows it.' }],
      options: {},
      examples: ['lts node undrain tracker-2'],
      exits: ['notFound'],
      handler: async () => (await import('./drain-node.ts')).undrainNode,
    }),
    command({
      path: ['node', 'check'],
      description:
        'Checks whether a node is healthy: the one at --target, or with --self those of this host and data folder.',
      arguments: [],
      options: checkOptions,
      examples: [
        'lts node check --self',
        'lts node check --self --ready --data-dir /var/lib/lts',
        'lts node check --target 10.0.0.7:7401',
      ],
      timeout: '2s',
      exits: [],
      hasCallExits: false,
      exitMeanings: {
        ok: 'Each checked node is healthy.',
        failed: 'A node is not healthy or does not answer, or the command failed.',
      },
      handler: async () => (await import('./check-node.ts')).checkNode,
    }),
  ],
};
