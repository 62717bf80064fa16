// Tables and changes for connectors that read the log of a database. They have most types of columns, and what is
// special about keys, rows and tables.

/** Each table ends with a row that has this text. */
export const END = 'the end'

export const CREATE = `
CREATE TYPE mood AS ENUM ('glad', 'sad');
CREATE TABLE things (
  id int PRIMARY KEY, flag boolean, small smallint NOT NULL DEFAULT 3, large bigint, half real, whole double precision, price numeric(10, 2), free numeric,
  name varchar(20) NOT NULL, note text DEFAULT 'none', code char(3), uid uuid, doc jsonb, raw bytea, day date, clock time, clock3 time(3), at timestamp,
  at3 timestamp(3) DEFAULT '2026-01-01 00:00:00', zoned timestamptz, zonedclock timetz, pause interval, feeling mood, numbers int[], words text[], address inet,
  one bit(1), many bit(12), cost money
);
CREATE TABLE pairs (b text, a bigint, "Value" text, PRIMARY KEY (a, b));
ALTER TABLE pairs REPLICA IDENTITY FULL;
CREATE TABLE keyless (text text);
CREATE TABLE secrets (id int PRIMARY KEY);
CREATE TABLE long (id int PRIMARY KEY, large text, small int, raw bytea, list text[], counts int[]);
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TABLE required (
  id serial PRIMARY KEY, at timestamptz NOT NULL DEFAULT now(), uid uuid DEFAULT gen_random_uuid(), price numeric(5, 1) NOT NULL DEFAULT 1.5,
  yes boolean NOT NULL DEFAULT true, note text NOT NULL DEFAULT '', day date DEFAULT CURRENT_DATE, number int GENERATED ALWAYS AS IDENTITY, doc json NOT NULL,
  raw bytea NOT NULL, feeling mood NOT NULL, numbers int[] NOT NULL, birthday date NOT NULL, zoned timestamptz NOT NULL, free numeric NOT NULL,
  weight numeric(6, 3) NOT NULL, uid2 uuid NOT NULL, pause interval NOT NULL, at2 timestamp NOT NULL, yes2 boolean NOT NULL, whole double precision NOT NULL,
  bits varbit(10) NOT NULL, ref oid NOT NULL, few positive NOT NULL, place point NOT NULL, range int4range NOT NULL, page xml NOT NULL
);
`

const THING = `true, 7, 9007199254740993, 1.5, 0.1, 12.50, 123.4567, 'cup', NULL, 'ab', '00112233-4455-6677-8899-aabbccddeeff', '{"a": [1, 2]}',
  '\\x00ff', '2026-02-03', '12:34:56.123456', '12:34:56.123', '2026-02-03 12:34:56.123456', '2026-02-03 12:34:56.123', '2026-02-03 12:34:56.123456+02',
  '12:34:56+02', '1 year 2 months 3 days 04:05:06', 'sad', '{1,NULL,3}', '{"a b",c}', '10.0.0.1', '1', '101010101010', 12.5`

const REQUIRED = `(doc, raw, feeling, numbers, birthday, zoned, free, weight, uid2, pause, at2, yes2, whole, bits, ref, few, place, range, page)
  VALUES ('{"a":1}', 'a', 'glad', '{}', '2000-01-01', '2026-01-01 00:00+00', 12, 1.5, '00112233-4455-6677-8899-aabbccddeeff', '1 day', '2026-01-01', true, 1,
    '101', 7, 3, '(1.5,-2)', '[1,5)', '<a/>')`

/** Rows that are there before the connector. */
export const BEFORE: string = `
INSERT INTO things VALUES (1, ${THING});
INSERT INTO things (id, name) VALUES (2, 'it''s empty');
INSERT INTO pairs VALUES ('x', 1, 'one'), ('y', 2, 'two');
INSERT INTO keyless VALUES ('first');
INSERT INTO secrets VALUES (1);
INSERT INTO required ${REQUIRED}
`

/** Each of them is a transaction. */
export const CHANGES: readonly string[] = [
  `INSERT INTO things VALUES (3, ${THING}); INSERT INTO things (id, name) VALUES (4, 'empty')`,
  `UPDATE things SET name = 'new', price = -0.01, at = '1969-12-31 23:59:59.5', day = '1969-12-31' WHERE id = 3`,
  `UPDATE things SET half = 'NaN', whole = 'Infinity', zoned = '1969-12-31 23:59:59.5+00', pause = '-1 day' WHERE id = 4`,
  'UPDATE things SET id = 40 WHERE id = 4',
  `UPDATE things SET zonedclock = '12:34:56.5+01', clock3 = '24:00' WHERE id = 3`,
  `UPDATE things SET zoned = '2026-01-01+00', at = '0044-03-15 BC', day = '12026-01-01', many = B'000000000001', cost = -1234567.5 WHERE id = 3`,
  'DELETE FROM things WHERE id < 3',
  `UPDATE pairs SET "Value" = 'changed' WHERE a = 1`,
  `UPDATE pairs SET b = 'z' WHERE a = 2`,
  'DELETE FROM pairs WHERE a = 1',
  `INSERT INTO keyless VALUES ('second')`,
  'INSERT INTO secrets VALUES (2)',
  // The large value is stored outside the row, so the log does not repeat it.
  `INSERT INTO long SELECT 1, string_agg(md5(n::text), ''), 1, string_agg(md5(n::text), '')::bytea, array_agg(md5(n::text)), array_agg(n * 7919) FROM generate_series(1, 400) AS n`,
  'UPDATE long SET small = 2',
  'ALTER TABLE long REPLICA IDENTITY FULL; UPDATE long SET small = 3',
  'DELETE FROM required',
  `ALTER TABLE pairs ADD COLUMN more int DEFAULT 5; INSERT INTO pairs VALUES ('w', 3, 'three', 6)`,
  'ALTER TABLE keyless REPLICA IDENTITY FULL; DELETE FROM keyless',
  'TRUNCATE keyless',
  `INSERT INTO things (id, name) VALUES (99, '${END}'); INSERT INTO pairs VALUES ('${END}', 9); INSERT INTO keyless VALUES ('${END}');
    INSERT INTO long VALUES (99, '${END}'); INSERT INTO required ${REQUIRED.replace('<a/>', END)}`,
]

export const TABLES: readonly string[] = ['things', 'pairs', 'keyless', 'long', 'required']
