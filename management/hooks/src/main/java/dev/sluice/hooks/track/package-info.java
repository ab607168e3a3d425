/** Trackers of numbers in files and of running processes. */
@NullMarked
package dev.sluice.hooks.track;

import org.jspecify.annotations.NullMarked;
