/** Lets directors know each other's connections, so that they outlive their director. */
@NullMarked
package dev.sluice.sync;

import org.jspecify.annotations.NullMarked;
