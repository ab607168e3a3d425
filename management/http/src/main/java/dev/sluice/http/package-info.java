/**
 * Serves {@link dev.sluice.api.request.DaemonApi} by HTTP, at the addresses that the daemon is
 * told.
 */
@NullMarked
package dev.sluice.http;

import org.jspecify.annotations.NullMarked;
