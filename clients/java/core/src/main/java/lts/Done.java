package lts;

/** Return it from a runner whose work is complete. Unlike a plain result, it is a success also after an interrupt. */
public record Done(Object result) {}
