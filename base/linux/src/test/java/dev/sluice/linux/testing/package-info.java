/** Support for the tests of other modules. */
@NullMarked
package dev.sluice.linux.testing;

import org.jspecify.annotations.NullMarked;
