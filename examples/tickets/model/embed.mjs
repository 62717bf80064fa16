// Turns texts into vectors, on the CPU. The first run downloads the model from Hugging Face.
import { pipeline } from '@huggingface/transformers'

const model = await pipeline('feature-extraction', process.env.MODEL ?? 'Xenova/all-MiniLM-L6-v2', { dtype: 'q8' })

export async function embed(texts) {
  return (await model(texts, { pooling: 'mean', normalize: true })).tolist()
}
