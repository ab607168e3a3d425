/**
 * Finds the cause of a symptom, which is an observation that clients are not served, and explains
 * it to the operator. The package {@code watch} detects the symptoms and calls these classes.
 *
 * <ol>
 *   <li>Active probes collect evidence. {@link LinkFaultProbe} finds forwarding loops, servers
 *       behind a router and duplicate addresses. {@link FailingServerProbe} tests whether a server
 *       accepts connections to the VIP. The probes block, so the daemon runs them on background
 *       threads.
 *   <li>{@link SymptomNetworkContext} combines the {@link ServerProbeResult} with the kernel's
 *       routes and the {@link SymptomServerFacts}.
 *   <li>{@link SymptomExplainer} selects the likely cause, and writes it down with a command that
 *       confirms it and a fix.
 * </ol>
 */
@NullMarked
package dev.sluice.diagnose.symptom;

import org.jspecify.annotations.NullMarked;
