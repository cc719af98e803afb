/** What the SDK signs requests with. */
interface AccessKey {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

/**
 * The access key in the text of a credentials file of the AWS CLI. Nothing else of it is used: such a file can also name
 * a program to run.
 *
 * @throws Error unless it has exactly one key; the message has nothing of the text
 */
export function accessKeyIn(text: string): AccessKey {
  const only = (part: string): string => {
    const name = `aws_${part}`;
    const values = [...text.matchAll(new RegExp(`^[ \\t]*${name}[ \\t]*=[ \\t]*(\\S+)\\s*?$`, 'gim'))];
    const value = values[0]?.[1];
    if (values.length === 1 && value !== undefined) return value;
    throw new Error(`expected one line "${name} = …" in the credentials, found ${values.length}`);
  };
  return { accessKeyId: only('access_key_id'), secretAccessKey: only('secret_access_key') };
}
