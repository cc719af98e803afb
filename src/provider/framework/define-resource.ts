import { type Format, stateFormat, upgrade } from '../../schema/index.js';
import type { Attributes, ResourceSchema } from '../../schema/resources/index.js';
import type { ProviderCalls } from '../protocol/index.js';
import { applyResource } from './apply-resource.js';
import { HandlerCall } from './handler-call.js';
import type { Handlers, Resource } from './handlers.js';
import { ObjectSchema } from './object-schema.js';
import { planResource } from './plan-resource.js';
import { terraformSchema } from './terraform-schema.js';

type ReadCall = ProviderCalls['ReadResource'];
type ImportCall = ProviderCalls['ImportResourceState'];
type UpgradeCall = ProviderCalls['UpgradeResourceState'];

/**
 * Returns the function that defines resources of a provider with the given context. It takes the declaration first and
 * the handlers in a second call, so that TypeScript derives the handlers' types from the declaration.
 *
 * @example
 * const defineResource = resourceDefiner<Deployment>();
 * export const machine = defineResource(quorateMachine).handledBy({ create: async ({ config, provider }) => …, … });
 */
export function resourceDefiner<TContext>() {
  return <A extends Attributes>(declaration: ResourceSchema<A>) => ({
    /** @throws Error when an attribute can change in place and there is no update handler. */
    handledBy: (handlers: Handlers<A, TContext>): Resource<TContext> => assemble(declaration, handlers),
  });
}

function assemble<A extends Attributes, TContext>(
  declaration: ResourceSchema<A>,
  handlers: Handlers<A, TContext>,
): Resource<TContext> {
  refuseUnreachableUpdates(declaration, handlers);
  const { type, attributes, shapes, description } = declaration;
  const schema = new ObjectSchema(type, attributes, shapes);
  const format = stateFormat(declaration);
  return {
    type,
    schema: terraformSchema(attributes, shapes, description, format.version),
    decode: (value) => schema.decode(value),
    absent: schema.encode(null),
    validate: (request, context) => validateResource(schema, request, new HandlerCall(context, undefined, type)),
    upgrade: (request, context) => upgradeResource(schema, format, request, new HandlerCall(context, undefined, type)),
    read: (request, context, provider) =>
      readResource(schema, handlers, request, new HandlerCall(context, provider, type)),
    plan: (request, context, provider) =>
      planResource(schema, handlers, request, new HandlerCall(context, provider, type)),
    apply: (request, context, provider) =>
      applyResource(schema, handlers, request, new HandlerCall(context, provider, type)),
    import: (request, context, provider) =>
      importResource(schema, handlers, request, new HandlerCall(context, provider, type)),
  };
}

function refuseUnreachableUpdates<A extends Attributes, TContext>(
  { type, attributes }: ResourceSchema<A>,
  handlers: Handlers<A, TContext>,
): void {
  if (handlers.update) return;
  const changeable = Object.keys(attributes).filter((name) => {
    const attribute = attributes[name];
    return attribute?.kind !== 'computed' && !attribute?.requiresReplace;
  });
  if (changeable.length > 0) {
    throw new Error(
      `${type} has no update handler, but ${changeable.join(', ')} can change. ` +
        'Expected an update handler, or requiresReplace on every attribute.',
    );
  }
}

type ValidateCall = ProviderCalls['ValidateResourceConfig'];

/** Checks a configuration by its zod types. */
async function validateResource<A extends Attributes>(
  schema: ObjectSchema<A>,
  request: ValidateCall['request'],
  call: HandlerCall<unknown>,
): Promise<ValidateCall['response']> {
  try {
    const config = schema.decode(request.config);
    if (config) call.diagnostics.push(...schema.configIssues(config));
  } catch (error) {
    call.fail(error, `validating ${schema.name}`);
  }
  return { diagnostics: call.diagnostics };
}

/** Refreshes an object: what the handler read replaces the values in the state. */
async function readResource<A extends Attributes, TContext>(
  schema: ObjectSchema<A>,
  handlers: Handlers<A, TContext>,
  request: ReadCall['request'],
  call: HandlerCall<TContext>,
): Promise<ReadCall['response']> {
  let state = request.current_state;
  try {
    const prior = schema.decode(state);
    if (prior) {
      const observed = await call.run((base) => handlers.read({ ...base, prior: schema.state(prior) }));
      state = schema.encode(observed && { ...prior, ...observed });
    }
  } catch (error) {
    call.fail(error, `reading ${schema.name}`);
  }
  return { new_state: state, private: request.private, diagnostics: call.diagnostics };
}

/** Imports an existing object into the state. */
async function importResource<A extends Attributes, TContext>(
  schema: ObjectSchema<A>,
  handlers: Handlers<A, TContext>,
  request: ImportCall['request'],
  call: HandlerCall<TContext>,
): Promise<ImportCall['response']> {
  const { type_name, id } = request;
  try {
    const find = handlers.import;
    if (!find) throw new Error(`${schema.name} cannot be imported: remove the import block and let a deploy create it`);
    const state = schema.encode(await call.run((base) => find({ ...base, id })));
    return { imported_resources: [{ type_name, state, private: new Uint8Array() }], diagnostics: call.diagnostics };
  } catch (error) {
    call.fail(error, `importing ${schema.name} ${id}`);
    return { imported_resources: [], diagnostics: call.diagnostics };
  }
}

/** Migrates stored state. Terraform calls this for every object that it reads, also of the current version. */
async function upgradeResource<A extends Attributes>(
  schema: ObjectSchema<A>,
  format: Format,
  { raw_state, version }: UpgradeCall['request'],
  call: HandlerCall<unknown>,
): Promise<UpgradeCall['response']> {
  try {
    const stored = JSON.parse(Buffer.from(raw_state?.json ?? []).toString('utf8'));
    const object = schema.fromState(upgrade(format, stored, version, `the state of ${schema.name}`));
    return { upgraded_state: schema.encode(object), diagnostics: call.diagnostics };
  } catch (error) {
    call.fail(error, `reading the stored state of ${schema.name}`);
    return { diagnostics: call.diagnostics };
  }
}
