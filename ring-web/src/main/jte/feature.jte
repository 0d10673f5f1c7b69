@import io.ringdaemon.web.page.FeaturePage
@import io.ringdaemon.web.health.Wording
@param FeaturePage.View view
!{var path = view.page().feature().path();}
@template.layout(frame = view.frame(), content = @`
<div class="title"><h1>${view.frame().heading()}</h1><p>${view.page().subject()}</p></div>
@for(var finding : view.page().findings())
<div class="verdict ${finding.level().style()}">
<p class="what"><span class="sign" aria-hidden="true">${finding.level().sign()}</span> <span class="vh">${finding.level().word()}: </span><bdi>${finding.what()}</bdi></p>
@if(!finding.effect().isEmpty())<p>${finding.effect()} ${finding.action()}</p>@endif
</div>
@endfor
<form method="get" action="${path}" class="filter" role="search">
<label for="q">Search by name</label>
<input id="q" name="q" value="${view.search()}" autocomplete="off" spellcheck="false">
<button>Search</button>
</form>
@for(var table : view.tables())
<section aria-label="${table.title()}">
<h2>${table.title()}</h2>
@if(table.rows().isEmpty())
<p>${table.empty()}</p>
@else
!{var actions = table.hasActions();}
<table>
<thead><tr>@for(var column : table.columns())<th scope="col" class="${column.number() ? "number" : null}">${column.name()}</th>@endfor@if(actions)<th scope="col"><span class="vh">Actions</span></th>@endif</tr></thead>
<tbody>
@for(var row : table.rows())
<tr class="${row.warning() ? "warning" : null}">
<th scope="row">@template.cell(cell = row.cells().get(0))</th>
@for(int i = 1; i < row.cells().size(); i++)
<td data-label="${table.columns().get(i).name()}" class="${table.columns().get(i).number() ? "number" : null}">@template.cell(cell = row.cells().get(i))</td>
@endfor
@if(actions)<td class="actions">@for(var action : row.actions())<form method="post" action="${path}">
@for(var field : action.fields().entrySet())<input type="hidden" name="${field.getKey()}" value="${field.getValue()}">@endfor
@if(action.destroys())<button class="danger small">${action.verb()}<span class="vh"> <bdi>${Wording.shown(action.object())}</bdi></span></button>
@else<button class="small">${action.verb()} <bdi>${Wording.shown(action.object())}</bdi></button>@endif
</form>@endfor</td>@endif
</tr>
@endfor
</tbody>
</table>
@if(table.more() > 0)<p>${table.more()} more. Search to find them.</p>@endif
@endif
</section>
@endfor
`)
