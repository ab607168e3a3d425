package dev.sluice.config.model.track;

/**
 * A {@code track_script} line: a reference from a VRRP instance or sync group to a {@link
 * VrrpScript}. The weight is that of the line, or else the script's own.
 */
public record TrackedScript(String script, int weight, boolean reverse) {}
