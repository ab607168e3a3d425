package dev.sluice.config.model.check;

/**
 * A {@code BFD_CHECK} block: a health check that passes while the named BFD session is up. {@code
 * pace} has no effect, because the session has its own timers.
 */
public record BfdCheck(String bfdInstance, Checker.Pace pace) {}
