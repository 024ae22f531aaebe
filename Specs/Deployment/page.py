"""Reads the commands and settings of the manual, so that the tests run what it says."""
import re
from pathlib import Path


def blocks(page, heading):
    text = (Path(__file__).resolve().parents[2] / 'docs/operating' / page).read_text()
    section = text.split(f'\n## {heading}\n')[1].split('\n## ')[0]
    return re.findall(r'^```[^\n]*\n(.*?)^```', section, re.M | re.S)
