/**
 * Detects that clients are not being served although the health checks pass. All classes are
 * immutable values without a clock or I/O.
 *
 * <p>The module {@code diagnose} passes the data plane's handshake counters to one {@link
 * dev.sluice.lvs.symptom.HandshakeMonitor} per service, on the core thread. The monitor keeps a
 * {@code HandshakeHistory} for the service and for each server, which counts the attempts since the
 * last completed handshake. If the failures cannot be explained by chance or by a SYN flood, the
 * monitor returns a {@link dev.sluice.lvs.symptom.Symptom}. The caller then confirms the symptom,
 * finds its probable cause and reports it.
 */
@NullMarked
package dev.sluice.lvs.symptom;

import org.jspecify.annotations.NullMarked;
