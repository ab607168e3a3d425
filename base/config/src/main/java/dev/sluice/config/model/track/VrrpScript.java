package dev.sluice.config.model.track;

import dev.sluice.config.model.script.Script;
import java.time.Duration;

/**
 * A {@code vrrp_script} block: a command that runs periodically. Its exit status adjusts the
 * priority of the VRRP instances that track it, or puts them into FAULT.
 *
 * @param weight 0 if a failure causes FAULT; a positive weight is added on success, and a negative
 *     one on failure
 * @param reverse whether success and failure are swapped
 * @param initFail whether the script counts as failed until its first success
 */
public record VrrpScript(
    String name,
    Script script,
    Duration interval,
    Duration timeout,
    int weight,
    boolean reverse,
    int rise,
    int fall,
    boolean initFail) {}
