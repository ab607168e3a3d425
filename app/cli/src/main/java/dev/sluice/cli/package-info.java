/** The entry point. The commands are in the packages below, one class each. */
@NullMarked
package dev.sluice.cli;

import org.jspecify.annotations.NullMarked;
