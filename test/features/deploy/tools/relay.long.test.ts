import { expect, it } from 'vitest';
import { relaySettings } from '../../../../services/job-client/relay/config.ts';
import { loadSettings } from '../../../../shared/config/load-settings.ts';
import { composeFiles } from '../../../harness/deploy/deploy-files.ts';
import { systemPart } from '../../../kit/system-parts.ts';
import { renderChart } from '../chart.ts';
import { runTool } from './run-tool.ts';

const from = 'mysql://shop@db.example.com/shop';

it.each(composeFiles)('Compose adds a relay with valid settings to %s', async (file) => {
  const words = ['-f', `deploy/${file}`, '-f', 'deploy/compose.relay.yaml', 'config', '--format', 'json'];
  const env = { ...process.env, POSTGRES_PASSWORD: 'a', OUTBOX_URL: from };
  const { services } = JSON.parse(await runTool(systemPart('compose'), words, { env })) as {
    services: Record<string, { command: string[]; environment: Record<string, string> }>;
  };
  expect(services['relay']?.command).toEqual(['relay']);
  const { values } = loadSettings(relaySettings, { env: services['relay']?.environment ?? {} });
  expect(values.from).toBe(from);
  expect(Object.keys(services)).toEqual(expect.arrayContaining(values.trackers.map(({ host }) => host)));
});

it('the chart gives a relay its password as a file, and only a token of its own', () => {
  const access = { enabled: true };
  const relay = { name: 'shop', from, passwordSecret: 'shop-db' };
  expect(() => renderChart({ access, relays: [relay] })).toThrow('shop needs an accessSecret');
  const objects = renderChart({ access, relays: [{ ...relay, accessSecret: 'shop-relay' }] });
  expect(objects.find(({ metadata }) => metadata.name === 'relay-shop')).toMatchObject({
    kind: 'Deployment',
    spec: {
      template: {
        spec: {
          containers: [
            {
              args: ['relay'],
              env: expect.arrayContaining([
                { name: 'LTS_FROM', value: from },
                { name: 'LTS_FROM_PASSWORD_FILE', value: '/outbox/password' },
              ]) as unknown,
              volumeMounts: expect.arrayContaining([
                { name: 'outbox', mountPath: '/outbox', readOnly: true },
              ]) as unknown,
            },
          ],
          volumes: expect.arrayContaining([
            { name: 'access', secret: { secretName: 'shop-relay' } },
            { name: 'outbox', secret: { secretName: 'shop-db' } },
          ]) as unknown,
        },
      },
    },
  });
});
