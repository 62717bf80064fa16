import type { Category } from './entry.ts'

export const tables: Category = {
  title: 'Table functions',
  type: 'TABLE',
  entries: {
    cube_explode: {
      signatures: ['(items ARRAY<T>) -> ARRAY<T>'],
      description: 'Produces a row for each distinct way to replace some of the items with null.',
      example: {
        expression: "cube_explode(array['EU', 'mug'])",
        result: '[null,null], [null,"mug"], ["EU",null], ["EU","mug"]',
      },
    },
    explode: {
      signatures: ['(items ARRAY<T>) -> T'],
      description:
        'Produces a row for each item, and none for a null array. Several calls in one query are zipped and padded with nulls.',
      example: { expression: "explode(array['mug', 'pen'])", result: '"mug", "pen"' },
    },
  },
}
