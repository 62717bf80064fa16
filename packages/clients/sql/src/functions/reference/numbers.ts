import type { Category } from './entry.ts'

export const numbers: Category = {
  title: 'Numbers',
  type: 'SCALAR',
  entries: {
    abs: {
      signatures: ['(x N) -> N'],
      description: 'Returns the absolute value.',
      example: { expression: 'abs(-7)', result: '7' },
    },
    acos: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the inverse cosine in radians, or NaN outside -1 to 1.',
      example: { expression: 'acos(1)', result: '0' },
    },
    asin: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the inverse sine in radians, or NaN outside -1 to 1.',
      example: { expression: 'degrees(asin(1))', result: '90' },
    },
    atan: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the inverse tangent in radians.',
      example: { expression: 'degrees(atan(1))', result: '45' },
    },
    atan2: {
      signatures: ['(y DOUBLE, x DOUBLE) -> DOUBLE'],
      description: 'Returns the angle of the point (x, y) in radians, from -π to π.',
      example: { expression: 'degrees(atan2(1, -1))', result: '135' },
    },
    cbrt: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the cube root.',
      example: { expression: 'cbrt(27)', result: '3' },
    },
    ceil: {
      signatures: ['(x N) -> N'],
      description: 'Rounds up to a whole number.',
      example: { expression: 'ceil(2.1)', result: '3.0' },
    },
    cos: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the cosine of an angle in radians.',
      example: { expression: 'cos(pi())', result: '-1' },
    },
    cosh: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the hyperbolic cosine.',
      example: { expression: 'round(cosh(1), 3)', result: '1.543' },
    },
    cot: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the cotangent of an angle in radians.',
      example: { expression: 'round(cot(1), 3)', result: '0.642' },
    },
    degrees: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Converts radians to degrees.',
      example: { expression: 'degrees(pi())', result: '180' },
    },
    exp: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Raises e to the power of x.',
      example: { expression: 'round(exp(1), 3)', result: '2.718' },
    },
    floor: {
      signatures: ['(x N) -> N'],
      description: 'Rounds down to a whole number.',
      example: { expression: 'floor(-2.1)', result: '-3.0' },
    },
    geo_distance: {
      signatures: ['(lat1 DOUBLE, lon1 DOUBLE, lat2 DOUBLE, lon2 DOUBLE, [unit STRING]) -> DOUBLE'],
      description:
        'Returns the great-circle distance between two points given in degrees. The unit is `km` (the default) or `miles`.',
      example: { expression: 'round(geo_distance(51.507, -0.128, 48.857, 2.352))', result: '343' },
    },
    ln: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the natural logarithm, or NaN for a negative number.',
      example: { expression: 'round(ln(10), 3)', result: '2.303' },
    },
    log: {
      signatures: ['(x DOUBLE) -> DOUBLE', '(base DOUBLE, x DOUBLE) -> DOUBLE'],
      description: 'Returns the logarithm to a base, which is e by default.',
      example: { expression: 'log(2, 1024)', result: '10' },
    },
    pi: {
      signatures: ['() -> DOUBLE'],
      description: 'Returns π.',
      example: { expression: 'pi()', result: '3.141592653589793' },
    },
    power: {
      signatures: ['(base DOUBLE, exponent DOUBLE) -> DOUBLE'],
      description: 'Raises a number to a power.',
      example: { expression: 'power(2, 10)', result: '1024' },
    },
    radians: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Converts degrees to radians.',
      example: { expression: 'radians(180)', result: '3.141592653589793' },
    },
    round: {
      signatures: ['(x DOUBLE) -> BIGINT', '(x DECIMAL) -> DECIMAL', '(x N, places INTEGER) -> N'],
      description:
        'Rounds to a number of decimal places, 0 by default. Ties round toward positive infinity, and negative places round to tens, hundreds and so on.',
      example: { expression: 'round(1250, -2)', result: '1300' },
    },
    sign: {
      signatures: ['(x N) -> INTEGER'],
      description: 'Returns -1, 0 or 1 for a negative number, zero or a positive number.',
      example: { expression: 'sign(-7)', result: '-1' },
    },
    sin: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the sine of an angle in radians.',
      example: { expression: 'sin(pi() / 2)', result: '1' },
    },
    sinh: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the hyperbolic sine.',
      example: { expression: 'round(sinh(1), 3)', result: '1.175' },
    },
    sqrt: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the square root, or NaN for a negative number.',
      example: { expression: 'sqrt(81)', result: '9' },
    },
    tan: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the tangent of an angle in radians.',
      example: { expression: 'round(tan(1), 3)', result: '1.557' },
    },
    tanh: {
      signatures: ['(x DOUBLE) -> DOUBLE'],
      description: 'Returns the hyperbolic tangent.',
      example: { expression: 'round(tanh(1), 3)', result: '0.762' },
    },
    trunc: {
      signatures: ['(x DOUBLE) -> BIGINT', '(x DECIMAL) -> DECIMAL', '(x N, places INTEGER) -> N'],
      description: 'Rounds toward zero to a number of decimal places, 0 by default.',
      example: { expression: 'trunc(-2.9)', result: '-2' },
    },
  },
}
