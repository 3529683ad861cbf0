import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { readAddress } from './address.ts';

it.each([
  ['postgres://shop:s3cret@db/shop?sslmode=verify-full', 'postgres', 'db:5432/shop'],
  ['postgresql://shop:s3cret%40%2F@[::1]:6432/shop', 'postgres', '[::1]:6432/shop'],
  ['postgres://db/shop?password=s3cret', 'postgres', 'db:5432/shop'],
  ['mysql://shop:s3c@ret@db/shop?sslmode=no-verify', 'mysql', 'db:3306/shop'],
  ['mariadb://root@localhost/shop?socket=/run/mysqld/mysqld.sock', 'mysql', 'localhost:3306/shop'],
  ['postgresql+psycopg://shop:s3cret@db/shop', 'postgres', 'db:5432/shop'],
  ['mysql+pymysql://shop@db/shop?charset=utf8mb4&sslmode=verify-full', 'mysql', 'db:3306/shop'],
  ['mysql://shop@10.0.0.7/shop?sslmode=no-verify', 'mysql', '10.0.0.7:3306/shop'],
  ['sqlite:data/订单 1.db', 'sqlite', resolve('data/订单 1.db')],
  ['sqlite:/var/shop.db', 'sqlite', resolve('/var/shop.db')],
  ['sqlite:///app.db', 'sqlite', resolve('app.db')],
  ['sqlite+pysqlite:////var/shop.db', 'sqlite', resolve('/var/shop.db')],
  ['postgresql+psycopg://shop:s3cret@/shop?host=/cloudsql/a:b:c', 'postgres', '/cloudsql/a:b:c:5432/shop'],
  ['postgres://shop:s3cret@one,two:6432/shop?sslrootcert=system', 'postgres', 'one:5432,two:6432/shop'],
])('names %s without its password', (url, dialect, name) => {
  expect(readAddress(url)).toMatchObject({ dialect, name });
});

it.each([
  ['jdbc:mysql://db/shop?password=s3cret', /give postgres:/],
  ['postgres://shop:12/s3cret@db/shop', /escape special characters/],
  ['postgres://shop:12#s3cret@db/shop', /escape special characters/],
  ['mysql://shop:s3cret%@db/shop', /escape special characters/],
  ['mysql://shop:s3cret@one:3306,two:3306/shop', /give one host/],
  ['postgres://shop:s3cret@db/shop?sslmode=requir', /not valid: sslmode is "requir"/],
  ['postgres://shop:s3cret@db', /names no database/],
  ['mysql://shop:s3cret@10.0.0.7/shop?sslmode=verify-full', /host name/],
  ['mysql://shop:s3cret@[::1]/shop?sslrootcert=ca.pem', /host name/],
  ['mysql://shop:s3cret@db', /names no database/],
  ['mysql://shop:s3cret@db/shop?useSSL=true', /takes only sslmode/],
  ['mysql://shop:s3cret@db/shop?sslmode=require', /takes only sslmode/],
])('refuses %s without showing it', (url, message) => {
  expect(() => readAddress(url)).toThrow(message);
  expect(() => readAddress(url)).not.toThrow(/s3cret/);
});
