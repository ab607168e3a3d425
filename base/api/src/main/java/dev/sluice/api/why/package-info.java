/**
 * The responses to {@code sluice why}, which explain the state of a VRRP instance, an announced
 * address, a service or a real server. Most of them are derived from the records of the status, so
 * a command can also build them itself if the daemon is too old to do so.
 */
@NullMarked
package dev.sluice.api.why;

import org.jspecify.annotations.NullMarked;
