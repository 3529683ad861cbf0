export * from '#built/testing';
