/** Returns a promise for a one-time event, with its resolvers. Its rejection never counts as unhandled. */
export function oneTimeEvent(): PromiseWithResolvers<void> {
  const event = Promise.withResolvers<void>();
  event.promise.catch(() => undefined);
  return event;
}
