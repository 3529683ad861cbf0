/** Error that ends an attempt as EXCEPTION. Its message is sufficient, so no stack is shown. */
export class RunFailed extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'RunFailed';
    this.stack = message;
  }
}
