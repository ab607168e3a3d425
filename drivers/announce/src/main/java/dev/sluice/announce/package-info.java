/** Announced addresses: when one may be announced, and its lease in the kernel. */
@NullMarked
package dev.sluice.announce;

import org.jspecify.annotations.NullMarked;
