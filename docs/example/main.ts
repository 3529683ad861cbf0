import { appendFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import Database from 'better-sqlite3';
import { Scheduler } from 'light-task-scheduler/embedded';
import { openShop, Order, runnersOf } from './shop.js';

const db = new Database('shop.db');
const runners = runnersOf(db, {
  // Stand-ins for your mail and PDF libraries.
  sendMail: (to, text) => appendFile('mails.txt', `${to}: ${text}\n`),
  savePdf: writeFile,
});
const lts = await Scheduler.start({ dataDir: 'data', workers: { shop: runners } });
const shop = await openShop(db, lts.client);

const server = createServer((request, response) => {
  json(request)
    .then((body) => (request.url === '/approve' ? shop.approve(Number(body)) : shop.place(Order.parse(body))))
    .then(() => response.writeHead(204).end())
    .catch((error: Error) => response.writeHead(400).end(error.message));
}).listen(Number(process.env['PORT'] ?? 3000), '127.0.0.1');
process.once('SIGTERM', () => server.close(() => void lts.drain()));
