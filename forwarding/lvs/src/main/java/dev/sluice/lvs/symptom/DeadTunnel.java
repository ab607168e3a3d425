package dev.sluice.lvs.symptom;

/**
 * A tunnel to a healthy server whose probes keep failing.
 *
 * @param hasAnswered whether a probe has ever passed; if not, only the probe's reply may be blocked
 * @param isRefused whether the probe arrives, but the server's program does not listen on the VIP
 */
public record DeadTunnel(ServerWithoutVip target, boolean hasAnswered, boolean isRefused) {}
