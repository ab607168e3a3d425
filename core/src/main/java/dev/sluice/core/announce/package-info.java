/** What plane, services and peers mean for announced addresses, and the reports about these. */
@NullMarked
package dev.sluice.core.announce;

import org.jspecify.annotations.NullMarked;
