/** Returns a vector of length 1 for each text. Texts with a similar meaning have similar vectors. */
export function embed(texts: string[]): Promise<number[][]>
