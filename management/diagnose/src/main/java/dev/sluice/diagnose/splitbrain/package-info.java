/**
 * Detects that two directors are both MASTER of a VRRP instance, and explains why. {@link
 * SplitBrainWatch} runs on the core thread. It combines VRRP's events, the results of ARP probes,
 * and adverts that {@link CapturedAdvert} captures on a background thread, and derives a {@link
 * SplitBrainCause}. {@link SplitBrainText} writes the explanation and the fix, and the result goes
 * to the journal and the status as a {@link SplitBrain}.
 */
@NullMarked
package dev.sluice.diagnose.splitbrain;

import org.jspecify.annotations.NullMarked;
