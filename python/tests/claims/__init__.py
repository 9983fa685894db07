"""The generator and the judge of `test_claims.py`.

| file | question |
|---|---|
| `parts` | What can a parameter set, and which property notices? |
| `designs` | Which model and which command does a seed stand for? |
| `requests` | Which command do the words of a report stand for? |
| `project` | What does a new check say about a command? |
| `judge` | Is a claim true? |
| `reports` | Which claims does a report make? |
| `exploring` | Which claims does the explorer make? |
| `scenarios` | Which scenario does a known run fit? |
"""
