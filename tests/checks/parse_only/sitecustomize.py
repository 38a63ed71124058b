"""With this directory in PYTHONPATH, a script stops as soon as argparse has accepted its arguments.

The caller appends --help, so that nothing is installed or started even if this file is not loaded.
"""

import argparse
import os
import sys

parse_args = argparse.ArgumentParser.parse_args


def parse_and_exit(parser: argparse.ArgumentParser, args=None, namespace=None) -> None:
    given = sys.argv[1:] if args is None else args
    parse_args(parser, [each for each in given if each != "--help"], namespace)
    print("accepted", flush=True)
    os._exit(0)


argparse.ArgumentParser.parse_args = parse_and_exit
