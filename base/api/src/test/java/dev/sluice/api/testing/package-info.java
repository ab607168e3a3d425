/** Support for the tests of other modules. */
@NullMarked
package dev.sluice.api.testing;

import org.jspecify.annotations.NullMarked;
