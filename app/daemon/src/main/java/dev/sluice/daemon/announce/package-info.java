/** What plane, services and peers mean for announced addresses, and the reports about these. */
@NullMarked
package dev.sluice.daemon.announce;

import org.jspecify.annotations.NullMarked;
