/**
 * Carries out the director's calls to the providers of floating IPs, which are addresses that a
 * cloud provider moves between hosts. {@link FloatingIpCallExecutor} runs each call on a thread of
 * its own, through a plugin's API client or an operator's script, and posts the response to the
 * director.
 */
@NullMarked
package dev.sluice.daemon.floating;

import org.jspecify.annotations.NullMarked;
