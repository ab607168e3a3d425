/**
 * Runs the operator's scripts, never through a shell.
 *
 * <p>{@link ScriptRunner} starts each process as the right user, enforces its timeout, and returns
 * the outcome as a future. {@link TrackScriptScheduler} uses it to run each {@code vrrp_script}
 * from a timer, and passes the results to VRRP. {@link StartupAndShutdownScripts} runs the startup
 * and shutdown scripts, and blocks its caller. {@link ScriptFaultDiagnoses} describes scripts that
 * cannot be run.
 */
@NullMarked
package dev.sluice.hooks.script;

import org.jspecify.annotations.NullMarked;
