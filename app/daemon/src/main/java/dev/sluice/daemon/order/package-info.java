/** The operator's orders to move addresses, and the files that keep them. */
@NullMarked
package dev.sluice.daemon.order;

import org.jspecify.annotations.NullMarked;
