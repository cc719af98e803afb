import type { Attributes, ResourceSchema } from '../../schema/resources/index.js';
import type { ProviderCalls } from '../protocol/index.js';
import { applyResource } from './apply-resource.js';
import { diagnostic } from './failure.js';
import type { Handlers, Resource } from './handlers.js';
import { ObjectSchema } from './object-schema.js';
import { planResource } from './plan-resource.js';
import { importResource, readResource, upgradeResource } from './read-resource.js';
import { terraformSchema } from './terraform-schema.js';
import { CallWork } from './work.js';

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
  return {
    type,
    schema: terraformSchema(attributes, shapes, description),
    decode: (value) => schema.decode(value),
    absent: schema.encode(null),
    validate: (request, context) => validateResource(schema, handlers, request, new CallWork(context, undefined, type)),
    upgrade: (request, context) => upgradeResource(schema, request, new CallWork(context, undefined, type)),
    read: (request, context, provider) =>
      readResource(schema, handlers, request, new CallWork(context, provider, type)),
    plan: (request, context, provider) =>
      planResource(schema, handlers, request, new CallWork(context, provider, type)),
    apply: (request, context, provider) =>
      applyResource(schema, handlers, request, new CallWork(context, provider, type)),
    import: (request, context, provider) =>
      importResource(schema, handlers, request, new CallWork(context, provider, type)),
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

/** Checks a configuration by its zod types, then by the handler, which only sees well-formed ones. */
async function validateResource<A extends Attributes, TContext>(
  schema: ObjectSchema<A>,
  handlers: Handlers<A, TContext>,
  request: ValidateCall['request'],
  work: CallWork<unknown>,
): Promise<ValidateCall['response']> {
  try {
    const config = schema.decode(request.config);
    if (config) {
      work.diagnostics.push(...schema.configIssues(config));
      if (!work.failed) {
        handlers.validate?.({
          config: schema.plannedConfig(config),
          error: (summary, detail, at = [] as never) =>
            void work.diagnostics.push(diagnostic('ERROR', summary, detail, schema.steps(at))),
          warn: (summary, detail = '') => void work.diagnostics.push(diagnostic('WARNING', summary, detail)),
        });
      }
    }
  } catch (error) {
    work.fail(error, `validating ${schema.name}`);
  }
  return { diagnostics: work.diagnostics };
}
