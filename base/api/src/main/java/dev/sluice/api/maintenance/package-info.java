/** Planned maintenance: switchover, draining a director or a site, and waiting for servers. */
@NullMarked
package dev.sluice.api.maintenance;

import org.jspecify.annotations.NullMarked;
