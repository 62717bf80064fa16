import { Decimal } from '@ottla/base'
import { SqlError } from '../errors.ts'
import { arrayOf, BIGINT, DOUBLE, decimal, INTEGER, type SqlType } from '../types/type.ts'
import { define, type Functions, firstArgType, type Numeric, type SqlFunction } from './define.ts'
import { negative, roundTo } from './numbers.ts'

const EARTH_RADIUS_KM = 6371
const EARTH_RADIUS_MILES = 3959

const defineUnary = (run: (number: number) => number): SqlFunction =>
  define(['number'], DOUBLE, (number) => run(Number(number)))
const radians = (degrees: Numeric): number => Number(degrees) * (Math.PI / 180)
const UNARY_FUNCTIONS = 'sqrt cbrt exp sin cos tan asin acos atan sinh cosh tanh'.split(' ') as readonly 'sqrt'[]

export const mathFunctions: Functions = {
  ...Object.fromEntries(UNARY_FUNCTIONS.map((name) => [name, defineUnary(Math[name])])),
  negative: define(['number'], firstArgType, negative),
  abs: define(['number'], firstArgType, (number) => (Number(number) < 0 ? negative(number) : number)),
  sign: define(['number'], INTEGER, (number) => Math.sign(Number(number))),
  ceil: define(['number'], roundedType(false), (number) => roundTo(number, 0, 'ceiling')),
  floor: define(['number'], roundedType(false), (number) => roundTo(number, 0, 'floor')),
  trunc: define(['number', 'number?'], roundedType(true), (number, digits = 0) =>
    roundTo(number, Number(digits), 'down'),
  ),
  round: define(['number', 'number?'], roundedType(true), (number, digits = 0) => round(number, Number(digits))),
  cot: defineUnary((angle) => 1 / Math.tan(angle)),
  ln: defineUnary(Math.log),
  log: define(['number', 'number?'], DOUBLE, (first, second) =>
    second === undefined ? Math.log(Number(first)) : logarithm(Number(first), Number(second)),
  ),
  power: define(['number', 'number'], DOUBLE, (base, exponent) => Number(base) ** Number(exponent)),
  atan2: define(['number', 'number'], DOUBLE, (y, x) => Math.atan2(Number(y), Number(x))),
  radians: defineUnary(radians),
  degrees: defineUnary((angle) => angle * (180 / Math.PI)),
  /** The input of `correlation`. */
  'a correlation': define(['number', 'number'], arrayOf(DOUBLE), (x, y) => [Number(x), Number(y)]),
  pi: define([], DOUBLE, () => Math.PI),
  geo_distance: define(
    ['number', 'number', 'number', 'number', 'text?'],
    DOUBLE,
    (lat1, lon1, lat2, lon2, unit) =>
      [lat1, lon1, lat2, lon2].some((degrees) => degrees === null)
        ? null
        : distance(lat1, lon1, lat2, lon2, unit ?? 'km'),
    { acceptsNull: true },
  ),
}

function logarithm(base: number, value: number): number {
  return base <= 0 || base === 1 ? Number.NaN : Math.log(value) / Math.log(base)
}

/** Rounding can add a digit. With `roundsToInteger`, a double without a scale argument becomes an integer. */
function roundedType(roundsToInteger: boolean): (types: readonly SqlType[]) => SqlType {
  return ([type, digits]) => {
    const dropsFraction = roundsToInteger && digits === undefined
    if (type!.kind === 'DOUBLE' && dropsFraction) return BIGINT
    if (type!.kind !== 'DECIMAL' || type!.precision === undefined) return type!
    const { precision = 0, scale = 0 } = type!
    return dropsFraction ? decimal(precision - scale + 1, 0) : decimal(precision + 1, scale)
  }
}

/** As in ksqlDB, ties round toward positive infinity: -2.5 becomes -2. */
function round(number: Numeric, digits: number): Numeric {
  const away = roundTo(number, digits, 'half up')
  if (!(Number(number) < 0 && Number.isFinite(Number(number)))) return away
  const toward = roundTo(number, digits, 'down')
  const isTie =
    Decimal.of(away)
      .plus(Decimal.of(toward))
      .compare(Decimal.of(number).times(Decimal.of(2))) === 0
  return isTie ? toward : away
}

/** The haversine formula. */
function distance(lat1: Numeric, lon1: Numeric, lat2: Numeric, lon2: Numeric, unit: string): number {
  const radius = /^(?:km|kilomet(?:er|re)s?)$/i.test(unit)
    ? EARTH_RADIUS_KM
    : /^mi(?:les?)?$/i.test(unit)
      ? EARTH_RADIUS_MILES
      : 0
  if (radius === 0) throw new SqlError(`unknown unit '${unit}' for geo_distance. Use 'km' or 'miles'`)
  const isBeyond = (limit: number, ...all: Numeric[]): boolean =>
    all.some((degrees) => Math.abs(Number(degrees)) > limit)
  if (isBeyond(90, lat1, lat2) || isBeyond(180, lon1, lon2)) {
    throw new SqlError('latitude must be between -90 and 90, and longitude between -180 and 180')
  }
  const haversine = (from: Numeric, to: Numeric): number => Math.sin(radians(Number(to) - Number(from)) / 2) ** 2
  const chord = haversine(lat1, lat2) + haversine(lon1, lon2) * Math.cos(radians(lat1)) * Math.cos(radians(lat2))
  return radius * 2 * Math.asin(Math.sqrt(chord))
}
