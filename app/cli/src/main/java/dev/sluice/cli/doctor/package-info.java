/**
 * Implements {@code sluice doctor}, which checks whether a host is ready to be a director. It runs
 * on the command's main thread, and changes nothing.
 *
 * <ol>
 *   <li>{@link DoctorCommand} fetches the status of the daemon, if one runs, and {@link HostProbe}
 *       gathers the {@link HostFacts}.
 *   <li>{@link HostDoctor} evaluates these facts, with one check class for each subject.
 *   <li>{@link DoctorCommand} adds the checks that need the daemon's status or probes of their own,
 *       such as {@link PeerSyncCheck} and {@link ClientTrafficCheck}.
 *   <li>Each check returns {@link DoctorFinding}s, which are printed with their remedies, failures
 *       first.
 * </ol>
 */
@NullMarked
package dev.sluice.cli.doctor;

import org.jspecify.annotations.NullMarked;
