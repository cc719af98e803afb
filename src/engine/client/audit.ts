import * as z from 'zod';
import { dataOf } from './answer.js';
import { enginePath } from './path.js';
import type { Transport } from './transport.js';

const auditDevice = z.object({
  type: z.string(),
  description: z.string(),
  options: z
    .record(z.string(), z.string())
    .nullish()
    .transform((options) => options ?? {}),
});
export type AuditDevice = z.infer<typeof auditDevice>;

const auditBody = dataOf(z.record(z.string(), auditDevice));

/** Audit devices. OpenBao 2.3.2 and later refuses to enable them here and takes them from its configuration only. */
export class AuditApi {
  constructor(private readonly transport: Transport) {}

  /** Devices by path. Each path ends with a slash. */
  list(): Promise<Readonly<Record<string, AuditDevice>>> {
    return this.transport.json({ method: 'GET', path: 'sys/audit' }, auditBody);
  }

  enable(
    path: string,
    body: { readonly type: string; readonly description?: string; readonly options: Readonly<Record<string, string>> },
  ): Promise<void> {
    return this.transport.send({ method: 'PUT', path: `sys/audit/${enginePath(path)}`, body });
  }

  disable(path: string): Promise<void> {
    return this.transport.send({ method: 'DELETE', path: `sys/audit/${enginePath(path)}` });
  }
}
