import { expect, it } from 'vitest'
import { BinlogReader } from './events.ts'

/** Sent by MariaDB 10.11 for a table with most types, with checksums. */
const TABLE =
  '24662c6b1301000000730000006b0c0000000016000000000001000473686f7000067468696e6773002003010102090308080405f6f60ffcfe0ffefc0a131312121211110dfefe1010fc2004080a021e0c500002fe0c0a00fe040200060003060003f701f8010100040104fae7fffd6f5c43dc'
const ROW =
  '24662c6b1701000000bf0000002a0d00000000160000000000010020ffffffff00000000010000000107ffff000080ffffffff0100000000002000ffffffffffffffffcdcccc3d9a9999999999b93f8000000c3278a432eaff439eb1f8a432eafff3086772c3b6c39f65720100610261620200ff02010201000143d40f80c8b87f3747fe1dc099b906c8b899b906c8b804ce99b906c8b801e2406981eb706981eb7004ce7e0205010aaa0d0000007b2261223a205b312c20325d7de1d3be7f'

it('reads the values of all types as a SELECT returns them', () => {
  const reader = new BinlogReader(true)
  expect(reader.read(Buffer.from(TABLE, 'hex'))).toMatchObject({
    server: 1,
    position: 3064,
    body: { kind: 'table', schema: 'shop', table: 'things' },
  })
  const { body } = reader.read(Buffer.from(ROW, 'hex'))
  if (body?.kind !== 'insert') throw new Error('this must be a new row')
  expect(body.changes).toHaveLength(1)
  expect(body.changes[0]!.after).toEqual([
    '1',
    '1',
    '7',
    '65535',
    '8388608',
    '4294967295',
    '9007199254740993',
    '18446744073709551615',
    String(Math.fround(0.1)),
    '0.1',
    '12.50',
    '-123456789012345678.123456789012',
    Buffer.from('größer').toString('latin1'),
    'a',
    'ab',
    '\x00\xff',
    '\x01\x02',
    '\x01',
    '2026-02-03',
    '12:34:56',
    '-12:34:56.123456',
    '2026-02-03 12:34:56',
    '2026-02-03 12:34:56.123',
    '2026-02-03 12:34:56.123456',
    '2026-02-03 12:34:56',
    '2026-02-03 12:34:56.123',
    '2026',
    '2',
    '5',
    '\x01',
    '\x0a\xaa',
    '{"a": [1, 2]}',
  ])
})

it('reads compressed rows', () => {
  const reader = new BinlogReader(true)
  reader.read(
    Buffer.from(
      '15742c6b13010000003000000042060000000016000000000001000473686f700003626967000203fc01020282033dce',
      'hex',
    ),
  )
  const inserted =
    '15742c6ba6010000003f0000008106000000001600000000000100020382013b789cfbc3c8c0c0a0c398380a88067f988041c6c8900400dc807438867e2808'
  const updated =
    '15742c6ba7010000003f0000006f0700000000160000000000010002030382013b789cfbc3c8c0c0a0c398380a88067f4041c6c8900c00dc7a7438ab1997b1'
  const long = 'a'.repeat(300)
  expect(reader.read(Buffer.from(inserted, 'hex')).body).toMatchObject({
    kind: 'insert',
    changes: [{ after: ['1', long] }, { after: ['2', 'b'] }],
  })
  expect(reader.read(Buffer.from(updated, 'hex')).body).toMatchObject({
    kind: 'update',
    changes: [{ before: ['1', long], after: ['1', 'c'] }],
  })
})
