/** The providers of floating addresses: two operations each, in the words of their APIs. */
@NullMarked
package dev.sluice.floating;

import org.jspecify.annotations.NullMarked;
