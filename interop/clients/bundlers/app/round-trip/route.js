import { roundTrip } from '../../round-trip.mjs'

export async function POST() {
  return Response.json(await roundTrip())
}
