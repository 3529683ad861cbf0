const runners = '/app/dist/services/standalone/sample-runners.js';
const enabled = { enabled: true };

/** The main variants of the chart, with the number of their pods. */
export const variants: readonly { name: string; pods: number; values: object }[] = [
  { name: 'defaults', pods: 10, values: {} },
  {
    name: 'zookeeper',
    pods: 8,
    values: {
      registry: 'zookeeper',
      zookeeper: { login: true },
      existingSecret: 'ours',
      tracker: { replicas: 2, settings: { LTS_BACKLOG_LIMIT: 5_000_000 } },
      podSecurityContext: { runAsUser: null, runAsGroup: null, fsGroup: null },
      workers: [
        { group: 'demo', runners, replicas: 1 },
        { group: 'shop:Mail', runners, replicas: 1, workThreads: 4, image: 'mail:1' },
        { group: 'idle', runners, replicas: 0 },
      ],
    },
  },
  {
    name: 'all-switches',
    pods: 8,
    values: {
      access: enabled,
      autoscaling: enabled,
      monitoring: { ...enabled, labels: { release: 'prometheus' } },
      ingress: { ...enabled, host: 'lts.example.com', className: 'ours', tlsSecret: 'tls' },
      gateway: { serviceType: 'LoadBalancer' },
      image: { pullSecrets: ['pull'] },
    },
  },
];
