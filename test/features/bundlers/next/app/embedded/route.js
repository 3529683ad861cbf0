import { scheduler } from '../../lib/scheduler.js';

export async function POST(request) {
  const { client } = await scheduler();
  const run = await client.run({ task_id: 'greet', node_group: 'shop', type: 'greet', payload: await request.text() });
  return new Response(run.message);
}
