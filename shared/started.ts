/** The running services of one process. */
export class Started {
  readonly #services: { drain(): Promise<void> }[] = [];

  add<Service extends { drain(): Promise<void> }>(service: Service): Service {
    this.#services.push(service);
    return service;
  }

  /** Stops the services, the last one first. */
  async drain(): Promise<void> {
    for (const service of this.#services.splice(0).toReversed()) await service.drain();
  }
}
