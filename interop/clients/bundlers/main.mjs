import { roundTrip } from './round-trip.mjs'

void roundTrip().then((result) => console.log(JSON.stringify(result)))
