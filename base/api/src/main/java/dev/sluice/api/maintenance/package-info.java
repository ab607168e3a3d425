/**
 * The commands and responses for planned maintenance: a switchover, draining a director or a site,
 * waiting for real servers, and stopping the daemon. In the names of these records, "order" means
 * command and "answer" means response.
 */
@NullMarked
package dev.sluice.api.maintenance;

import org.jspecify.annotations.NullMarked;
