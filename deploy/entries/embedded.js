export * from '#built/embedded';
