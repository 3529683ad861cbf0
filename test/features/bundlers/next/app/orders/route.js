import { jobs } from '../../lib/jobs.js';

export async function POST(request) {
  const to = await request.text();
  await jobs().submit({ task_id: `mail-${to}`, node_group: 'web', type: 'mail', payload: to });
  return new Response('ordered');
}
