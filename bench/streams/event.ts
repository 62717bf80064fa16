/** The schema of the records with Avro. They have about 100 bytes, as the others. */
export const EVENT = {
  type: 'record',
  name: 'Event',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'customer', type: 'string' },
    { name: 'state', type: { type: 'enum', name: 'State', symbols: ['NEW', 'PAID', 'SENT'] } },
    { name: 'amount', type: 'double' },
    { name: 'items', type: 'int' },
    { name: 'note', type: ['null', 'string'] },
  ],
} as const
