/**
 * Writes arrays of rows in PostgreSQL's binary format, which costs client and server least. An array is its number of
 * dimensions, a flag, the type of its elements, its length and first index, and then each element behind its size. A row
 * is its number of fields, and then the type, the size and the bytes of each. The size -1 means NULL.
 */
import { PgFailure } from '../pg-errors.ts';

/** The types of PostgreSQL that fields may have, and their values in TypeScript. */
interface Scalars {
  boolean: boolean;
  smallint: number;
  integer: number;
  bigint: number;
  uuid: string;
  text: string;
  bytea: Buffer;
  jsonb: object;
}

/** The fields of a row type in their order. A field whose type is a `RowType` holds an array of such rows. */
export interface RowType {
  readonly [field: string]: keyof Scalars | RowType;
}

/** A row of a type. Undefined is NULL. */
export type Row<T extends RowType> = {
  [Field in keyof T]: T[Field] extends RowType ? Row<T[Field]>[] : Scalars[T[Field] & keyof Scalars] | undefined;
};

type AnyRow = Readonly<Record<string, unknown>>;

const typeOids: Record<keyof Scalars, number> = {
  boolean: 16,
  bytea: 17,
  bigint: 20,
  smallint: 21,
  integer: 23,
  text: 25,
  uuid: 2950,
  jsonb: 3802,
};

/** The OIDs of our own types differ between databases. From version 14 on, the server compares only those of built-in types. */
const ownTypeOid = 0;
const jsonbVersion = 1;
const maxBytesPerCodeUnit = 3;

/** Returns the value of a parameter whose type is an array of such rows. Throws a PgFailure for a value that its field cannot hold. */
export function rowBytes<T extends RowType>(type: T, rows: readonly Row<T>[]): Buffer {
  const writer = new RowWriter();
  writer.array(type, rows);
  return writer.written();
}

class RowWriter {
  #bytes: Buffer = Buffer.allocUnsafe(2_048);
  #view = viewOf(this.#bytes);
  #length = 0;

  written(): Buffer {
    return this.#bytes.subarray(0, this.#length);
  }

  array(type: RowType, rows: readonly AnyRow[]): void {
    this.#integer(rows.length === 0 ? 0 : 1);
    this.#integer(0);
    this.#integer(ownTypeOid);
    if (rows.length === 0) return;
    this.#integer(rows.length);
    this.#integer(1);
    const fields = Object.entries(type).map(([name, fieldType]) => ({
      name,
      fieldType,
      oid: typeof fieldType === 'string' ? typeOids[fieldType] : ownTypeOid,
    }));
    for (const row of rows) {
      const sizeAt = this.#reserve(4);
      this.#integer(fields.length);
      for (const { name, fieldType, oid } of fields) {
        this.#integer(oid);
        this.#field(name, fieldType, row[name]);
      }
      this.#fillSize(sizeAt);
    }
  }

  #field(name: string, type: RowType[string], value: unknown): void {
    if (value === undefined) return this.#integer(-1);
    const sizeAt = this.#reserve(4);
    if (typeof type !== 'string') this.array(type, value as AnyRow[]);
    else if (!this.#scalar(type, value)) throw unfitValue(name, type, value);
    this.#fillSize(sizeAt);
  }

  /** Returns false if the type cannot hold the value. */
  #scalar(type: keyof Scalars, value: unknown): boolean {
    switch (type) {
      case 'bigint':
        this.#integer(Math.floor((value as number) / 2 ** 32));
        this.#integer(value as number);
        return Number.isSafeInteger(value);
      case 'integer':
        this.#integer(value as number);
        return ((value as number) | 0) === value;
      case 'smallint':
        this.#byte((value as number) >> 8);
        this.#byte(value as number);
        return ((value as number) << 16) >> 16 === value;
      case 'boolean':
        this.#byte(Number(value));
        return true;
      case 'text':
        this.#text(value as string);
        return true;
      case 'jsonb':
        this.#byte(jsonbVersion);
        this.#text(JSON.stringify(value));
        return true;
      case 'uuid': {
        const digits = (value as string).replaceAll('-', '');
        const at = this.#reserve(16);
        return digits.length === 32 && this.#bytes.write(digits, at, 'hex') === 16;
      }
      case 'bytea': {
        const at = this.#reserve((value as Buffer).length);
        this.#bytes.set(value as Buffer, at);
        return true;
      }
    }
  }

  #byte(value: number): void {
    const at = this.#reserve(1);
    this.#view.setUint8(at, value);
  }

  #integer(value: number): void {
    const at = this.#reserve(4);
    this.#view.setInt32(at, value);
  }

  #text(value: string): void {
    if (value === '') return;
    const at = this.#reserve(value.length * maxBytesPerCodeUnit);
    this.#length = at + this.#bytes.write(value, at);
  }

  /** Fills four reserved bytes with the size of all that follows them. */
  #fillSize(at: number): void {
    this.#view.setInt32(at, this.#length - at - 4);
  }

  /** Appends room for some bytes, and returns its position. The buffer may be a new one afterwards. */
  #reserve(count: number): number {
    const at = this.#length;
    this.#length += count;
    if (this.#length > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(2 * this.#length);
      this.#bytes.copy(larger, 0, 0, at);
      this.#bytes = larger;
      this.#view = viewOf(larger);
    }
    return at;
  }
}

const viewOf = (bytes: Buffer): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

function unfitValue(field: string, type: string, value: unknown): PgFailure {
  const message = `${field} is ${String(value)}, which is not a valid ${type}; the value cannot be stored`;
  return new PgFailure('STORE_FAILED', message, { rolledBack: true, kind: 'data' });
}
