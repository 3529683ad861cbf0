export * from '#built/worker';
