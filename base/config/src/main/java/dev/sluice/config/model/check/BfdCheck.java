package dev.sluice.config.model.check;

/** {@code BFD_CHECK}: a BFD session is up. {@code pace} has no effect: the session has its own. */
public record BfdCheck(String bfdInstance, Checker.Pace pace) {}
