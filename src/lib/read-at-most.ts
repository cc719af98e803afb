/** Reads a whole stream. @param tooLarge creates the error for more than `most` bytes, from the size so far */
export async function readAtMost(
  stream: AsyncIterable<Buffer>,
  most: number,
  tooLarge: (size: number) => Error,
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of stream) {
    size += chunk.length;
    if (size > most) throw tooLarge(size);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks, size);
}
