export * from '#built/client';
