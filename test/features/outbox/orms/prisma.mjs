import { PrismaPg } from '@prisma/adapter-pg';
import { PrismaClient } from '@prisma/client';
import { check, url } from './check.mjs';

const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: url }) });
await check({
  migrate: (sql) => prisma.$executeRawUnsafe(sql),
  transaction: (work) => prisma.$transaction(work, { maxWait: 600_000, timeout: 600_000 }),
  insert: (tx, sql, values) => tx.$executeRawUnsafe(sql, ...values),
  query: (sql, values) => prisma.$queryRawUnsafe(sql, ...values),
});
// These fail for a column that only the models have.
await prisma.lts_submit.findMany();
await prisma.lts_outbox_relay.findMany();
await prisma.$disconnect();
