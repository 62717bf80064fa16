// Tables for the settings that choose rows, columns, keys and names.
import { LAST } from './postgres-values.ts'

export const BEFORE = `
CREATE SCHEMA inn;
CREATE TABLE inn.guest (
  id int PRIMARY KEY, pin text, mail varchar(20), phone text, note text, code varchar(2), photo bytea, "full name" text, "1st_ü" int, secret text
);
CREATE TABLE inn.room (id int PRIMARY KEY, floor int NOT NULL, number int NOT NULL, state text, seen int);
CREATE TABLE inn.seat (hall int, place int, price int, PRIMARY KEY (hall, place));
CREATE TABLE inn.visit (id int PRIMARY KEY, note text) PARTITION BY RANGE (id);
CREATE TABLE inn.visit_low PARTITION OF inn.visit FOR VALUES FROM (0) TO (100);
CREATE TABLE inn.visit_high PARTITION OF inn.visit DEFAULT;
INSERT INTO inn.guest VALUES (1, '739104', 'ida@example.org', 'größer 😀', 'abcdefgh', 'ab', '\\x0102030405', 'Ida', 1, 'x');
INSERT INTO inn.guest VALUES (2);
INSERT INTO inn.room VALUES (1, 1, 7, 'free', 0), (2, 2, 7, 'taken', 0);
INSERT INTO inn.visit VALUES (1), (200);
`

/** Each of them is a transaction. */
export const CHANGES: readonly string[] = [
  `UPDATE inn.guest SET pin = '1', phone = repeat('long', 20000) WHERE id = 1; UPDATE inn.guest SET id = 3 WHERE id = 2`,
  'DELETE FROM inn.guest WHERE id = 3',
  `UPDATE inn.room SET seen = 1; UPDATE inn.room SET state = 'new', number = 8 WHERE id = 1; DELETE FROM inn.room WHERE id = 2`,
  'INSERT INTO inn.seat VALUES (1, 7, 10), (2, 7, 20); DELETE FROM inn.seat WHERE hall = 1',
  'INSERT INTO inn.visit VALUES (2); UPDATE inn.visit SET id = 300 WHERE id = 1',
  'TRUNCATE inn.seat, inn.room',
  `SELECT pg_logical_emit_message(true, 'outbox', '\\x00ff'::bytea), pg_logical_emit_message(true, 'private', 'a')`,
  `SELECT pg_logical_emit_message(false, 'audit', 'größer')`,
  `INSERT INTO inn.guest VALUES (${LAST}); INSERT INTO inn.room VALUES (${LAST}, ${LAST}, 0); INSERT INTO inn.seat VALUES (${LAST}, 0);
    INSERT INTO inn.visit VALUES (${LAST}); SELECT pg_logical_emit_message(true, '${LAST}', '')`,
]

export const RUNS = [
  {
    name: 'hidden',
    topics: ['inn.guest', 'inn.room', 'inn.seat', 'inn.visit', 'message'],
    settings: {
      'table.include.list': 'inn.guest,inn.room,inn.seat,inn.visit',
      'publication.autocreate.mode': 'filtered',
      'publish.via.partition.root': 'true',
      'replica.identity.autoset.values': 'inn.room:FULL',
      'column.mask.with.4.chars': 'inn.guest.pin',
      'column.mask.hash.v2.SHA-256.with.salt.thyme': 'inn.guest.mail',
      'column.mask.hash.SHA-512/256.with.salt.sage': 'inn.guest.phone',
      'column.truncate.to.3.chars': 'inn.guest.note,inn.guest.code,inn.guest.photo',
      'column.exclude.list': 'inn.guest.secret,inn.room.seen,inn.seat.hall',
      'message.key.columns': 'inn.room:number,floor',
      'message.prefix.exclude.list': 'priv.*',
      'skip.messages.without.change': 'true',
      'skipped.operations': 'none',
      'field.name.adjustment.mode': 'avro',
      'schema.name.adjustment.mode': 'avro',
    },
  },
  {
    name: 'chosen',
    topics: ['inn.guest', 'inn.room', 'inn.visit_high'],
    settings: {
      'table.include.list': 'inn.guest,inn.room,inn.visit_high',
      'snapshot.include.collection.list': 'inn.room,inn.visit_high',
      'snapshot.select.statement.overrides': 'inn.room',
      'snapshot.select.statement.overrides.inn.room': `SELECT number, id, floor, seen FROM inn.room WHERE state = 'free'`,
      'skipped.operations': 'u,d,t',
      'tombstones.on.delete': 'false',
      'datatype.propagate.source.type': '.+\\.varchar',
      'field.name.adjustment.mode': 'avro_unicode',
      'include.schema.comments': 'true',
    },
  },
] as const
