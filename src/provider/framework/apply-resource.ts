import type { Attributes } from '../../schema/resources/index.js';
import { type CtyObject, isUnknown, type ProviderCalls } from '../protocol/index.js';
import type { HandlerCall } from './handler-call.js';
import type { Handlers } from './handlers.js';
import type { ObjectSchema } from './object-schema.js';

type Request = ProviderCalls['ApplyResourceChange']['request'];
type Response = ProviderCalls['ApplyResourceChange']['response'];
type Values = Readonly<Record<string, unknown>>;

/**
 * Applies a planned change. This function decides what Terraform keeps in its state after an error:
 *
 * - a failed create keeps nothing: Terraform would taint a kept object, delete it and create it again;
 * - a failed update keeps the prior configuration: with the new one, Terraform would see nothing left to do and delete
 *   the deposed machines before they have left the cluster;
 * - a failed deletion keeps the object.
 */
export async function applyResource<A extends Attributes, TContext>(
  schema: ObjectSchema<A>,
  handlers: Handlers<A, TContext>,
  request: Request,
  call: HandlerCall<TContext>,
): Promise<Response> {
  const prior = schema.decode(request.prior_state);
  const planned = schema.decode(request.planned_state);
  const reply = (object: Values | null): Response => ({
    new_state: schema.encode(object),
    private: request.planned_private,
    diagnostics: call.diagnostics,
  });
  try {
    if (!planned) {
      if (prior) await call.run((base) => handlers.delete({ ...base, prior: schema.state(prior) }));
      return reply(null);
    }
    const computed = await call.run((base) => {
      const input = { ...base, config: schema.config(planned), planned: schema.planned(planned) };
      if (!prior) return handlers.create(input);
      if (handlers.update) return handlers.update({ ...input, prior: schema.state(prior) });
      throw new Error(`${schema.name} cannot be updated in place`);
    });
    return reply(complete(schema, planned, computed));
  } catch (error) {
    call.fail(error, `${verb(prior, planned)} ${schema.name}${labelOf(prior)}`);
    return reply(prior);
  }
}

/** The planned object with the handler's computed values; everything else stays as planned. */
function complete<A extends Attributes>(schema: ObjectSchema<A>, planned: CtyObject, computed: Values): Values {
  const names = schema.entries.filter(({ attribute }) => attribute.kind === 'computed').map(({ name }) => name);
  const surplus = Object.keys(computed).find((name) => !names.includes(name));
  if (surplus !== undefined)
    throw new Error(`${schema.name}.${surplus} is not computed; this is a bug of the provider`);
  const given = Object.entries(computed).filter(([, value]) => value !== undefined);
  const object: Values = { ...planned, ...Object.fromEntries(given) };
  const missing = Object.keys(object).filter((name) => isUnknown(object[name]));
  if (missing.length === 0) return object;
  throw new Error(
    `${schema.name} did what was asked but left ${missing.join(', ')} unknown; this is a bug of the provider`,
  );
}

function verb(prior: CtyObject | null, planned: CtyObject | null): string {
  if (!planned) return 'deleting';
  return prior ? 'updating' : 'creating';
}

function labelOf(prior: CtyObject | null): string {
  return typeof prior?.['id'] === 'string' ? ` ${prior['id']}` : '';
}
