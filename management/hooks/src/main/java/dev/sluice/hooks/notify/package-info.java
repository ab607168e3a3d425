/**
 * Notify scripts, pipes and mail, driven by the journal's events. Nothing here runs on a protocol's
 * thread, and nobody waits for it.
 */
@NullMarked
package dev.sluice.hooks.notify;

import org.jspecify.annotations.NullMarked;
