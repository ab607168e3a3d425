/**
 * Stores state in files that outlive the process. {@link dev.sluice.linux.state.AtomicFile}
 * replaces a file in one step, and {@link dev.sluice.linux.state.StateFile} does so on a background
 * thread. A {@link dev.sluice.linux.state.StateFileChecksum} is verified when a file is read, and
 * {@link dev.sluice.linux.state.DamagedStateFiles} reports damaged files to the operator.
 */
@NullMarked
package dev.sluice.linux.state;

import org.jspecify.annotations.NullMarked;
