/** Asks DNS and files for real servers, and keeps their last good answer. */
@NullMarked
package dev.sluice.discovery;

import org.jspecify.annotations.NullMarked;
